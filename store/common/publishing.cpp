#include "store/common/publishing.hpp"

#include "store/common/fingerprint.hpp"
#include "store/common/validation.hpp"

#include <algorithm>
#include <utility>

namespace streamld::store {

namespace {

// A slow processor needs several milliseconds to answer a large group and read its next requests.
// A lower limit would split that group into two commits.
constexpr std::chrono::milliseconds gathering_longest{8};
constexpr std::chrono::microseconds newcomer_wait_least{100};
constexpr std::chrono::milliseconds newcomer_wait_most{1};

} // namespace

checked_append check_append(append_request&& request) {
    require_valid(request);
    checked_append publish{std::move(request), {}};
    if (!publish.request.idempotency_key.empty())
        publish.fingerprint = fingerprint_of(publish.request);
    return publish;
}

std::size_t bytes_of(const append_request& request) {
    std::size_t sum = request.stream.size() + write_bytes;
    for (const new_event& event : request.events)
        sum += event.payload.size() + (event.key ? event.key->size() : 0) +
               (event.on_expiry ? event.on_expiry->size() : 0);
    return sum;
}

gathering::gathering(const past_group& last, deadline_t now) noexcept : enough_(last.size) {
    const auto limit = std::min<deadline_t::duration>(last.time, gathering_longest);
    step_ = std::clamp<deadline_t::duration>(limit / 2, newcomer_wait_least, newcomer_wait_most);
    until_ = now + limit;
}

std::optional<std::chrono::steady_clock::duration>
gathering::next_wait(std::size_t present, deadline_t now) noexcept {
    if (present >= enough_ || present <= before_ || now >= until_) return std::nullopt;
    before_ = present;
    return step_;
}

} // namespace streamld::store
