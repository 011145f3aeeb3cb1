#include "server/revocation_guard.hpp"

#include "base/log.hpp"
#include "store/backend/retention_store.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>

#include <stdexcept>

namespace streamld::app {

namespace {

constexpr periodic_task::options guard_options{
    "auth", "cannot check the store for revocations", std::chrono::seconds(1), 10};
constexpr std::chrono::seconds guard_timeout{2}; // A shutdown waits for the check.
constexpr std::chrono::seconds first_check_timeout{10};

std::string ignored_stream_message(const std::string& stream) {
    const auth::revocation_problem problem = auth::describe_ignored_revocations(stream);
    return problem.description + "; " + problem.remedy;
}

} // namespace

revocation_guard::revocation_guard(
    boost::asio::io_context& loop, store::backend& engine, auth::authenticator& authenticator
)
    : periodic_task(loop, guard_options, [this] { return check(); }), engine_(engine),
      authenticator_(authenticator),
      own_stream_(authenticator.current()->configuration().revocations) {}

void revocation_guard::start() {
    if (has_users())
        if (const std::string stream = find_now(!own_stream_.empty()); !stream.empty())
            throw std::runtime_error(ignored_stream_message(stream));
    periodic_task::start();
}

void revocation_guard::prepare_reload(const auth::settings& newer) {
    if (has_users() || !newer.has_users()) return;
    try {
        apply(find_now(true));
    } catch (const store::error&) {
        wake(); // The periodic check retries, and logs the error.
    }
}

bool revocation_guard::has_users() const {
    return authenticator_.current()->configuration().has_users();
}

std::string revocation_guard::find_now(bool needs_entries) {
    boost::asio::io_context own_loop;
    auto found = boost::asio::co_spawn(
        own_loop, find_ignored_stream(needs_entries, first_check_timeout), boost::asio::use_future
    );
    own_loop.run();
    return found.get();
}

/// With `needs_entries`, a stream without events does not count. Gateways can then receive the
/// setting one after another, and a misspelled name is easy to correct.
boost::asio::awaitable<std::string>
revocation_guard::find_ignored_stream(bool needs_entries, std::chrono::seconds timeout) {
    const auto deadline = clock::now() + timeout;
    auto names = co_await engine_.protected_streams(deadline);
    std::erase(names, own_stream_);
    for (const std::string& name : names) {
        if (!needs_entries) co_return name;
        const auto stream = co_await engine_.info(name, deadline);
        if (stream && stream->bounds.head > stream->bounds.floor()) co_return name;
    }
    co_return "";
}

boost::asio::awaitable<void> revocation_guard::check() {
    std::string stream;
    if (has_users()) stream = co_await find_ignored_stream(true, guard_timeout);
    apply(stream);
}

void revocation_guard::apply(const std::string& stream) {
    if (stream == authenticator_.ignored_revocations()) return;
    authenticator_.set_ignored_revocations(stream);
    if (!stream.empty()) log::write(log::level::error, "auth", ignored_stream_message(stream));
}

} // namespace streamld::app
