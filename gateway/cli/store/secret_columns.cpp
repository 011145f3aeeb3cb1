#include "cli/store/secret_columns.hpp"

#include <algorithm>
#include <cctype>
#include <initializer_list>
#include <string>

namespace streamld::app {

namespace {

/// Converts both `apiKey2` and `API_KEY` to `^_api_key_$`.
std::string delimited_words(std::string_view name) {
    std::string words = "^_";
    unsigned char previous = 0;
    for (const unsigned char c : std::string(name) + '_') {
        const bool is_letter = std::isalpha(c) != 0;
        const bool ends_word = !is_letter || (std::isupper(c) != 0 && std::islower(previous) != 0);
        if (ends_word && words.back() != '_') words += '_';
        if (is_letter) words += static_cast<char>(std::tolower(c));
        previous = c;
    }
    return words + '$';
}

} // namespace

bool is_secret_column(std::string_view name) {
    const std::string words = delimited_words(name);
    const auto has_any = [&words](std::initializer_list<std::string_view> parts) {
        return std::ranges::any_of(parts, [&words](std::string_view part) {
            return words.find(part) != std::string::npos;
        });
    };
    const bool describes_secret =
        has_any({"^_is_", "^_has_", "^_must_", "_at_$", "_on_$", "_id_$"}) ||
        has_any({"_count_$", "_type_$", "_enabled_$", "_expires_$"});
    if (describes_secret || has_any({"public_key", "foreign_key", "sort_key", "idempotency_key"}))
        return false;
    return has_any({"passw", "passphrase", "passcode", "passhash", "_pass_", "pwd", "_pw_"}) ||
           has_any({"secret_", "secrets_", "token_", "credential", "_salt_", "otp_", "encrypted"}
           ) ||
           has_any({"_key_", "apikey", "accesskey", "privatekey", "secretkey", "^_hash_$"}) ||
           has_any({"recovery_code", "backup_code"});
}

} // namespace streamld::app
