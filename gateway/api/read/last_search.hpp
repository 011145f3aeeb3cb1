#pragma once
// The search for the start of a read with `last`, continued in slices until it has found all events
// or reached the oldest one. A page instead searches one slice, and returns `search`. The request
// owns its search. Single thread.

#include "api/read/subscribe_request.hpp"
#include "api/services/services.hpp"

namespace streamld::api {

class last_search {
public:
    [[nodiscard]] bool has_begun() const noexcept { return result_.has_value(); }

    [[nodiscard]] bool is_done() const noexcept { return result_ && !result_->notice.search; }

    /// Searches the next slice. `granted` is the readable part of a pattern. Throws store::error.
    boost::asio::awaitable<void> advance(
        shard_services& shard,
        const subscribe_request& request,
        wire_format format,
        name_set_ptr granted
    );

    /// All slices combined, as of the head of the first one. Requires is_done().
    [[nodiscard]] const search_slice& result() const { return result_.value(); }

    /// Set this before the second slice.
    std::function<bool()> has_client_left;

private:
    void add(search_slice older);

    std::optional<search_slice> result_;
    std::size_t slices_ = 0;
};

/// Gives the request a `full_search`, if its start needs a search.
void search_to_end(subscribe_request& request);

} // namespace streamld::api
