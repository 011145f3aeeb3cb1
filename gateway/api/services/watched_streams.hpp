#pragma once
// The streams that --metrics-stream chooses, for /metrics: how old each is, and how far its
// consumers are behind. The store is read when somebody asks, and not again for a few seconds. Any
// thread.

#include "metrics/stream_figures.hpp"
#include "store/backend/backend.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace streamld::api {

class watched_streams {
public:
    /// `patterns` of names; `*` is any run of characters.
    watched_streams(store::backend& log, std::vector<std::string> patterns);

    using figures_ptr = std::shared_ptr<const chosen_streams>;

    /// Null where nothing is chosen, or while the store cannot be read.
    boost::asio::awaitable<figures_ptr> figures();

private:
    boost::asio::awaitable<figures_ptr> read() const;

    store::backend& log_;
    const std::vector<std::string> patterns_;

    std::mutex mutex_; // Guards what follows.
    figures_ptr latest_;
    std::chrono::steady_clock::time_point read_at_{};
};

} // namespace streamld::api
