#include "store/postgres/known_additions.hpp"

#include <utility>

namespace streamld::store::postgres {

namespace {

// The last thing that the additions make, and among the last of a dump that is being loaded.
constexpr const char* find_journal_trigger = R"(
SELECT 1
FROM pg_trigger
WHERE tgrelid = 'streamld.stream_head'::regclass AND tgname = 'queue_entries')";

} // namespace

boost::asio::awaitable<bool> known_additions::are_there(connection& db, deadline_t deadline) {
    if (were_found_) co_return true;
    query what(find_journal_trigger);
    const result rows = co_await ask(db, std::move(what), deadline);
    were_found_ = rows.rows() > 0;
    co_return were_found_;
}

boost::asio::awaitable<void> known_additions::require(connection& db, deadline_t deadline) {
    const bool is_fit = co_await are_there(db, deadline);
    if (!is_fit) throw additions_missing();
}

error additions_missing() {
    return error(
        errc::foreign,
        "the database schema lacks the additions that this operation requires; its owner must "
        "apply the output of `streamld sql --engine postgres --additions`"
    );
}

} // namespace streamld::store::postgres
