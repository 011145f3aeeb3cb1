#pragma once
// SHA-256 and base64, by OpenSSL. Pure.

#include <memory>
#include <optional>
#include <string>
#include <string_view>

struct evp_md_ctx_st;

namespace streamld::store {

/// The sum of all that was added. Throws store::error where this machine has no SHA-256.
class sha256 {
public:
    sha256();

    void add(std::string_view bytes);

    /// 32 raw bytes; nothing can be added afterwards.
    [[nodiscard]] std::string finish();

private:
    struct free_context {
        void operator()(evp_md_ctx_st* context) const noexcept;
    };

    std::unique_ptr<evp_md_ctx_st, free_context> context_;
};

[[nodiscard]] std::string to_hex(std::string_view bytes);

[[nodiscard]] std::string to_base64(std::string_view bytes);

/// Nothing where it is not base64 with its padding.
[[nodiscard]] std::optional<std::string> from_base64(std::string_view text);

} // namespace streamld::store
