#include "store/common/fingerprint.hpp"

#include "store/common/attributed.hpp"
#include "store/common/encoding.hpp"

#include <array>

namespace streamld::store {

namespace {

class digest {
public:
    void add_number(std::uint64_t number) {
        std::array<char, 8> bytes{};
        for (auto& byte : bytes) {
            byte = static_cast<char>(number & 0xFFU);
            number >>= 8U;
        }
        sum_.add({bytes.data(), bytes.size()});
    }

    // The length in front keeps ("ab", "c") and ("a", "bc") apart.
    void add(std::string_view bytes) {
        add_number(bytes.size());
        sum_.add(bytes);
    }

    std::string finish() { return sum_.finish(); }

private:
    sha256 sum_;
};

} // namespace

[[gnu::noinline]] std::string fingerprint_of(const append_request& request) {
    digest sum;
    // Attributes do not count: a sender may give each attempt a new time or trace.
    const auto content_of = [&request](const new_event& event) {
        return as_published(request.content_type, event.payload);
    };
    sum.add(
        request.events.empty() ? request.content_type : content_of(request.events[0]).content_type
    );
    sum.add_number(request.is_batch ? 1 : 0);
    sum.add_number(request.events.size());
    for (const auto& event : request.events) {
        sum.add_number(event.key ? 1 : 0);
        sum.add(event.key.value_or(std::string()));
        sum.add_number(event.is_snapshot ? 1 : 0);
        sum.add(content_of(event).payload);
    }
    // Publishes that close nothing keep the fingerprints that stores have of them.
    if (request.closes) sum.add_number(1);
    return sum.finish();
}

} // namespace streamld::store
