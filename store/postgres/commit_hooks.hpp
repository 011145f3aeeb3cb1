#pragma once
// How a write informs the rest of the engine, whose parts it therefore need not know. engine_core
// supplies the functions, which run on the engine's loop.

#include "store/backend/observer.hpp"
#include "store/postgres/libpq/fault.hpp"

#include <functional>
#include <span>

namespace streamld::store::postgres {

using commit_report = std::span<const store_observer::committed_append>;
using ended_streams = std::vector<store_observer::grown_stream>;

struct stream_deletion {
    std::int64_t id = 0; // Distinguishes the stream from earlier and later ones of the same name.
    stream_info info;
};

struct commit_hooks {
    std::function<void(commit_report, ended_streams)> committed;
    std::function<void(const stream_deletion&)> deleted;
    std::function<void(std::int64_t events)> trimmed;
    std::function<void(const postgres_fault&)> failed;
    std::function<void()> request_poll;
};

} // namespace streamld::store::postgres
