#include "server/revocation_guard.hpp"

#include "base/log.hpp"
#include "store/retention_store.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>

#include <stdexcept>

namespace streamld::app {

namespace {

constexpr periodic_task::options guard_options{
    "auth", "cannot check the store for revocations", std::chrono::seconds(1), 10};
constexpr std::chrono::seconds guard_timeout{2}; // A shutdown waits for the check.

std::string ignored_stream_message(const std::string& stream) {
    const auth::revocation_problem problem = auth::describe_ignored_revocations(stream);
    return problem.description + "; " + problem.remedy;
}

} // namespace

revocation_guard::revocation_guard(
    boost::asio::io_context& loop, store::engine& engine, auth::authenticator& authenticator
)
    : periodic_task(loop, guard_options, [this] { return check(); }), engine_(engine),
      authenticator_(authenticator),
      own_stream_(authenticator.current()->configuration().revocations) {}

void revocation_guard::start() {
    boost::asio::io_context own_loop;
    auto found = boost::asio::co_spawn(
        own_loop, find_ignored_stream(!own_stream_.empty()), boost::asio::use_future
    );
    own_loop.run();
    if (const std::string stream = found.get(); !stream.empty())
        throw std::runtime_error(ignored_stream_message(stream));
    periodic_task::start();
}

/// With `needs_entries`, a stream without events does not count. Gateways can then receive the
/// setting one after another, and a misspelled name is easy to correct.
boost::asio::awaitable<std::string> revocation_guard::find_ignored_stream(bool needs_entries) {
    const auto deadline = clock::now() + guard_timeout;
    auto names = co_await store::retention_store_of(engine_).protected_streams(deadline);
    std::erase(names, own_stream_);
    for (const std::string& name : names) {
        if (!needs_entries) co_return name;
        const auto stream = co_await engine_.info(name, deadline);
        if (stream && stream->bounds.head > stream->bounds.floor()) co_return name;
    }
    co_return "";
}

boost::asio::awaitable<void> revocation_guard::check() {
    const std::string stream = co_await find_ignored_stream(true);
    if (stream == authenticator_.ignored_revocations()) co_return;
    authenticator_.set_ignored_revocations(stream);
    if (!stream.empty()) log::write(log::level::error, "auth", ignored_stream_message(stream));
}

} // namespace streamld::app
