#include "auth/shared_secret.hpp"

#include "base/base64.hpp"
#include "unit/auth/published_tokens.hpp"

#include <boost/test/unit_test.hpp>

#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

using streamld::auth::read_shared_secret;

namespace {

/// `openssl rand -hex 32`.
const std::string hex = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08";

/// No text; the last byte may be any.
std::string bytes_ending_in(char last) {
    std::string bytes = "\x9d\x01\xfe";
    for (int i = 0; i < 44; ++i)
        bytes += static_cast<char>(0x80 + i * 37 % 128);
    return bytes + last;
}

std::string base64(const std::string& bytes) {
    std::string text;
    streamld::append_base64(text, bytes);
    return text;
}

/// What stands between the first and the last line.
std::string body_of(const std::string& pem) {
    const auto begin = pem.find('\n') + 1;
    return pem.substr(begin, pem.find("-----END") - begin);
}

/// Empty where the file is taken.
std::string fault_of(const std::string& file) {
    try {
        (void)read_shared_secret(file);
        return {};
    } catch (const std::invalid_argument& fault) {
        return fault.what();
    }
}

} // namespace

BOOST_AUTO_TEST_SUITE(auth_shared_secret)

BOOST_AUTO_TEST_CASE(a_secret_as_people_have_it_is_taken_as_it_stands) {
    for (const std::string& secret :
         {hex,
          base64(bytes_ending_in('x')),
          base64(bytes_ending_in('x')).insert(40, "\n"), // Longer ones get lines from OpenSSL.
          base64(hex),
          std::string{"correct horse battery staple, and 7 more!"},
          std::string{"<kJ8#\"x>{}[]();:'%&$ =?~^`|\\/*-+.,_@"},
          std::string{"[x]{\"a\"} is how my passphrase begins"},
          std::string{"über den Wolken muss die Freiheit grenzenlos sein"},
          std::string{"\xfc"
                      "ber den Wolken muss die Freiheit sein"}, // The same in Latin-1.
          std::string(32, 'k')}) {
        for (const auto* line_end : {"", "\n", "\r\n", "\n\n"}) {
            const std::string file = secret + line_end;
            BOOST_TEST_CONTEXT(file) {
                BOOST_REQUIRE(fault_of(file).empty());
                BOOST_TEST(read_shared_secret(file).front() == secret);
            }
        }
    }
}

// One in 128 ends with the byte of a line end.
BOOST_AUTO_TEST_CASE(a_secret_in_bytes_may_end_in_any) {
    for (int last = 0; last < 256; ++last) {
        const std::string file = bytes_ending_in(static_cast<char>(last));

        BOOST_REQUIRE(fault_of(file).empty());
        BOOST_TEST((read_shared_secret(file).front() == file), last);
    }
}

BOOST_AUTO_TEST_CASE(bytes_with_a_line_end_of_an_editor_are_taken_without_it_too) {
    const std::string secret = bytes_ending_in('x');
    const std::string file = secret + "\n";

    const auto readings = read_shared_secret(file);

    BOOST_REQUIRE(readings.size() == 2U);
    BOOST_TEST((readings.back() == secret));
}

BOOST_AUTO_TEST_CASE(a_secret_in_quotes_is_refused_for_its_quotes) {
    const auto names_quotes = [](const std::invalid_argument& refusal) {
        return std::string_view(refusal.what()).contains("enclosed in quotes");
    };

    for (const std::string& file : {'"' + hex + "\"\r\n", '\'' + hex + '\''})
        BOOST_CHECK_EXCEPTION((void)read_shared_secret(file), std::invalid_argument, names_quotes);
}

BOOST_AUTO_TEST_CASE(a_key_or_token_is_none_however_it_is_wrapped) {
    const std::string ed25519 = "MCowBQYDK2VwAyEAGb9ECWmEzf6FQbrBZ9w7lshQhqowtrbLDFw4rXAxZuE=";
    const std::string p256_in_hex =
        "3059301306072a8648ce3d020106082a8648ce3d03010703420004" + hex + hex;
    const std::string der = std::string{"\x30\x2a\x30\x05\x06\x03\x2b\x65\x70\x03\x21\0", 12} +
                            bytes_ending_in('x').substr(0, 32);
    const std::string rsa = body_of(streamld::tests::rsa_pem);

    for (const std::string& file :
         {rsa,
          body_of(streamld::tests::p256_pem),
          ed25519,
          '"' + ed25519 + '"',
          "# the key of our issuer\n" + rsa,
          "PUBLIC_KEY=" + ed25519,
          "<key>" + rsa + "</key>",
          "keys:\n  - " + ed25519,
          base64(streamld::tests::rsa_pem),
          base64("{\n  \"keys\": []\n}"),
          p256_in_hex,
          der,
          der + "\n",
          der.substr(0, 40), // Half written.
          std::string{"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHUm me@here"},
          std::string{"AAAAC3NzaC1lZDI1NTE5AAAAIHUmbXrJRd9hKNUrVgBz"},
          std::string{"ssh-rsa of me@here, but cut off before the key"},
          std::string{"eyJhbGciOiJIUzI1NiJ9.eyJzdHJlYW1sZCI6e319.c2lnbmF0dXJl"}})
        BOOST_TEST(fault_of(file).starts_with("the file looks like a key"), file);
}

BOOST_AUTO_TEST_CASE(what_a_server_or_a_shell_says_instead_is_none) {
    const std::vector<std::pair<std::string, std::string>> files{
        {"<html>\r\n<head><title>502 Bad Gateway</title></head>\r\n</html>\r\n", "a web page"},
        {"\n<!DOCTYPE html><title>St\xf6rung</title>", "a web page"},
        {"<RSAKeyValue><Modulus>uwtH4rMXQ3</Modulus><Exponent>AQAB</Exponent>", "a web page"},
        {R"([{"kty":"RSA","n":"uwtH4rMXQ3","e":"AQAB"}])", "is JSON"},
        {R"([ "nothing is here, come back later" ])", "is JSON"},
        {"upstream connect error or disconnect/reset before headers", "an error message"},
        {"cat: /run/secrets/jwt: No such file or directory", "an error message"},
        {"HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close", "several lines"},
        {"# Put a secret of 32 bytes or more here", "a comment"},
        {"https://login.example/.well-known/jwks.json", "a URL"},
        {"\x1f\x8b\x08 and then what only gzip understands", "compressed"}};

    for (const auto& [file, cause] : files)
        BOOST_TEST(fault_of(file).find(cause) != std::string::npos, file << fault_of(file));
}

BOOST_AUTO_TEST_SUITE_END()
