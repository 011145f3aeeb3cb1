#include "net/tls_identity.hpp"

#include "base/text_file.hpp"
#include "base/utc_time.hpp"

#include <algorithm>
#include <ctime>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <stdexcept>
#include <string_view>
#include <utility>
#include <vector>

namespace streamld::net {

namespace {

using std::chrono::system_clock;
using certificate_ptr = std::shared_ptr<X509>;
using key_ptr = std::shared_ptr<EVP_PKEY>;

/// Forward secrecy and authenticated encryption only; those of TLS 1.3 have both anyway.
constexpr const char* tls12_ciphers = "ECDHE+AESGCM:ECDHE+CHACHA20";

/// In ALPN's wire format, where a length precedes each name. The preferred protocol is first.
constexpr std::string_view all_protocols = "\x02h2\x08http/1.1\x08http/1.0";
constexpr std::string_view http1_protocols = all_protocols.substr(3);

using text_source = std::unique_ptr<BIO, decltype(&BIO_free)>;

text_source read_from(const std::string& text) {
    return {BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), &BIO_free};
}

std::size_t count_certificates(std::string_view text) {
    std::size_t count = 0;
    for (std::size_t at = 0; (at = text.find("-----BEGIN ", at)) != std::string_view::npos; ++at)
        if (text.substr(at, text.find('\n', at) - at).find("CERTIFICATE-----") !=
            std::string_view::npos)
            ++count;
    return count;
}

/// A DER file has no lines, and begins with the mark of a sequence.
bool is_der(std::string_view text) {
    return text.starts_with('\x30') && text.find("-----BEGIN ") == std::string_view::npos;
}

std::vector<certificate_ptr> read_chain(const std::string& text) {
    if (is_der(text))
        throw std::invalid_argument(
            "the file is DER, not PEM; convert it with: openssl x509 -inform DER -in FILE -out NEW"
        );
    std::vector<certificate_ptr> chain;
    const text_source from = read_from(text);
    while (X509* const next = PEM_read_bio_X509(from.get(), nullptr, nullptr, nullptr))
        chain.emplace_back(next, &X509_free);
    ERR_clear_error();
    const std::size_t count = count_certificates(text);
    if (count == 0)
        throw std::invalid_argument("the file has no certificate (-----BEGIN CERTIFICATE-----)");
    if (chain.size() != count)
        throw std::invalid_argument(
            "certificate " + std::to_string(chain.size() + 1) +
            " in the file is damaged; copy the file again"
        );
    return chain;
}

/// OpenSSL would ask for the passphrase on the terminal.
int note_question(char*, int, int, void* was_asked) {
    *static_cast<bool*>(was_asked) = true;
    return -1;
}

key_ptr read_key(const std::string& text) {
    if (is_der(text))
        throw std::invalid_argument(
            "the file is DER, not PEM; convert it with: openssl pkey -inform DER -in FILE -out NEW"
        );
    bool was_asked = false;
    const text_source from = read_from(text);
    EVP_PKEY* const key = PEM_read_bio_PrivateKey(from.get(), nullptr, &note_question, &was_asked);
    ERR_clear_error();
    if (was_asked)
        throw std::invalid_argument("the key is encrypted, and the gateway cannot ask for a "
                                    "passphrase; decrypt it with: openssl pkey -in FILE -out NEW");
    if (key == nullptr)
        throw std::invalid_argument(
            "the file has no private key (-----BEGIN PRIVATE KEY-----), or the key is damaged"
        );
    return {key, &EVP_PKEY_free};
}

/// The option and its file stand in front of whatever is wrong with it.
template <class Read>
auto read_option(const char* option, const std::string& path, Read read) {
    try {
        return read(read_text_file(path));
    } catch (const std::invalid_argument& fault) {
        throw std::runtime_error(std::string{option} + ' ' + path + ": " + fault.what());
    }
}

void require_match(const std::vector<certificate_ptr>& chain, const key_ptr& key) {
    const auto found = std::find_if(chain.begin(), chain.end(), [&](const certificate_ptr& each) {
        return X509_check_private_key(each.get(), key.get()) == 1;
    });
    ERR_clear_error();
    if (found == chain.begin()) return;
    throw std::runtime_error(
        found == chain.end()
            ? "--tls-key: the key does not belong to the certificate in --tls-certificate"
            : "--tls-certificate: the server's own certificate must come first, followed by the "
              "intermediate certificates"
    );
}

/// Certificates without an end have the year 9999, which the clock cannot represent.
system_clock::time_point to_time_point(const ASN1_TIME* time) {
    const std::time_t latest = system_clock::to_time_t(system_clock::time_point::max());
    std::tm utc{};
    const std::time_t since_1970 = ASN1_TIME_to_tm(time, &utc) == 1 ? timegm(&utc) : latest;
    return system_clock::from_time_t(std::clamp<std::time_t>(since_1970, 0, latest));
}

std::string time_text(system_clock::time_point time) {
    return utc_time(system_clock::to_time_t(time));
}

/// A self-signed certificate is its own issuer.
bool has_issuer(const std::vector<certificate_ptr>& chain) {
    const X509_NAME* const issuer = X509_get_issuer_name(chain.front().get());
    return std::ranges::any_of(chain, [issuer](const certificate_ptr& each) {
        return X509_NAME_cmp(X509_get_subject_name(each.get()), issuer) == 0;
    });
}

/// No other protocol is spoken here, so a client that offers only others hears that (RFC 7301).
int choose_protocol(SSL* session, const unsigned char** chosen, unsigned char* chosen_bytes, const unsigned char* offered, unsigned offered_bytes, void*) {
    const auto& ours = *static_cast<const std::string_view*>(SSL_get_ex_data(session, 0));
    unsigned char* found = nullptr;
    const int outcome = SSL_select_next_proto(
        &found,
        chosen_bytes,
        reinterpret_cast<const unsigned char*>(ours.data()),
        static_cast<unsigned>(ours.size()),
        offered,
        offered_bytes
    );
    *chosen = found;
    return outcome == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_ALERT_FATAL;
}

[[noreturn]] void throw_refusal() {
    const char* const reason = ERR_reason_error_string(ERR_peek_last_error());
    ERR_clear_error();
    throw std::runtime_error(
        "--tls-certificate: OpenSSL rejected the certificate or its key: " +
        std::string{reason == nullptr ? "no reason given" : reason}
    );
}

std::vector<std::string> tls12_cipher_names(SSL_CTX* context) {
    std::vector<std::string> names;
    const auto* const ciphers = SSL_CTX_get_ciphers(context);
    for (int i = 0; i < sk_SSL_CIPHER_num(ciphers); ++i)
        if (const auto* cipher = sk_SSL_CIPHER_value(ciphers, i);
            SSL_CIPHER_get_kx_nid(cipher) != NID_kx_any)
            names.emplace_back(SSL_CIPHER_get_name(cipher));
    return names;
}

/// A new context has the versions and ciphers of openssl.cnf. This removes some, but adds none.
void restrict_system_policy(SSL_CTX* context) {
    const auto allowed = tls12_cipher_names(context);
    SSL_CTX_set_cipher_list(context, tls12_ciphers);
    std::string common;
    for (const std::string& name : tls12_cipher_names(context))
        if (std::ranges::count(allowed, name) > 0) common += name + ':';
    if (!common.empty()) SSL_CTX_set_cipher_list(context, common.c_str());
    const long minimum = common.empty() ? TLS1_3_VERSION : TLS1_2_VERSION;
    if (SSL_CTX_get_min_proto_version(context) < minimum)
        SSL_CTX_set_min_proto_version(context, minimum);
}

std::shared_ptr<SSL_CTX> make_context() {
    std::shared_ptr<SSL_CTX> made{SSL_CTX_new(TLS_server_method()), &SSL_CTX_free};
    if (!made) throw_refusal();
    restrict_system_policy(made.get());
    SSL_CTX_set_options(made.get(), SSL_OP_NO_RENEGOTIATION);
    // An idle connection holds no buffers.
    SSL_CTX_set_mode(made.get(), SSL_MODE_RELEASE_BUFFERS);
    // Clients come back with a ticket that has all in it; a table here would be one more lock.
    SSL_CTX_set_session_cache_mode(made.get(), SSL_SESS_CACHE_OFF);
    SSL_CTX_set_alpn_select_cb(made.get(), &choose_protocol, nullptr);
    return made;
}

} // namespace

void session_deleter::operator()(ssl_st* session) const noexcept {
    SSL_free(session);
}

tls_identity::tls_identity(const tls_files& files) : material_(read(files)) {}

void tls_identity::reload(const tls_files& files) {
    material fresh = read(files);
    const auto now = system_clock::now();
    const std::string error = fresh.validity_error(now);
    if (!error.empty() && current().validity_error(now).empty()) throw std::runtime_error(error);
    const std::lock_guard lock{guard_};
    std::swap(material_, fresh);
}

tls_identity::material tls_identity::read(const tls_files& files) {
    const auto chain = read_option("--tls-certificate", files.certificate, &read_chain);
    const key_ptr key = files.key.empty()
                            ? read_option("--tls-certificate", files.certificate, &read_key)
                            : read_option("--tls-key", files.key, &read_key);
    require_match(chain, key);
    material made{make_context(), {}, system_clock::time_point::max(), !has_issuer(chain)};
    SSL_CTX* const context = made.context.get();
    if (SSL_CTX_use_certificate(context, chain.front().get()) != 1 ||
        SSL_CTX_use_PrivateKey(context, key.get()) != 1)
        throw_refusal();
    for (const certificate_ptr& each : chain) {
        made.starts_at = std::max(made.starts_at, to_time_point(X509_get0_notBefore(each.get())));
        made.expires_at = std::min(made.expires_at, to_time_point(X509_get0_notAfter(each.get())));
        if (each != chain.front() && SSL_CTX_add1_chain_cert(context, each.get()) != 1)
            throw_refusal();
    }
    return made;
}

std::string tls_identity::material::validity_error(system_clock::time_point now) const {
    const std::string subject = "--tls-certificate: the certificate, or one in its chain, ";
    if (now > expires_at) return subject + "expired at " + time_text(expires_at);
    if (now < starts_at) return subject + "is not valid until " + time_text(starts_at);
    return {};
}

std::vector<std::string> tls_identity::warnings(system_clock::time_point now) const {
    const material used = current();
    std::vector<std::string> found;
    // ACME clients renew when a third of the lifetime is left, however short that lifetime is.
    const auto notice = std::min<system_clock::duration>(
        std::chrono::days{14}, (used.expires_at - used.starts_at) / 4
    );
    if (const std::string error = used.validity_error(now); !error.empty())
        found.push_back(error + ", so clients reject it");
    else if (used.expires_at - now < notice)
        found.push_back(
            "--tls-certificate: the certificate, or one in its chain, expires at " +
            time_text(used.expires_at) + "; renew it"
        );
    if (used.lacks_issuer)
        found.emplace_back(
            "--tls-certificate: the chain is incomplete, so only clients that trust the "
            "certificate's issuer directly accept it; use the file with the intermediate "
            "certificates, such as fullchain.pem"
        );
    return found;
}

tls_identity::material tls_identity::current() const {
    const std::lock_guard lock{guard_};
    return material_;
}

system_clock::time_point tls_identity::expires_at() const {
    return current().expires_at;
}

std::unique_ptr<ssl_st, session_deleter> tls_identity::begin_session(bool offers_http2) const {
    std::unique_ptr<ssl_st, session_deleter> begun{SSL_new(current().context.get())};
    if (!begun) throw std::bad_alloc{};
    SSL_set_ex_data(
        begun.get(),
        0,
        const_cast<std::string_view*>(offers_http2 ? &all_protocols : &http1_protocols)
    );
    SSL_set_accept_state(begun.get());
    return begun;
}

} // namespace streamld::net
