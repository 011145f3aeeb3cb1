#pragma once
// What a shard can ask of each of its HTTP/1.x and HTTP/2 connections. Single thread.

#include <boost/intrusive/list_hook.hpp>

#include <chrono>

namespace streamld::net {

class managed_connection : public boost::intrusive::list_base_hook<
                               boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
public:
    /// Closes an idle connection now, and a busy one after its responses. A client that has not
    /// sent any request yet has last_request_timeout to do so.
    virtual void begin_drain() = 0;
    /// Called while the gateway has too many connections. If this one has been idle for too long,
    /// closes it and returns true.
    virtual bool make_room(std::chrono::steady_clock::time_point now) noexcept = 0;
    virtual void abort() noexcept = 0;

protected:
    ~managed_connection() = default;
};

} // namespace streamld::net
