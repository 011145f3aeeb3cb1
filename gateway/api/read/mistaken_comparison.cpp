#include "api/read/mistaken_comparison.hpp"

#include "api/http/problem.hpp"
#include "auth/policy.hpp"
#include "hub/pattern/pattern_start.hpp"

#include <algorithm>

namespace streamld::api {

namespace {

bool ends_in_operator(std::string_view pointer) noexcept {
    return !pointer.empty() && pointer.find_last_of("!<> ") == pointer.size() - 1;
}

bool is_comparison(std::string_view pointer, payload_matcher& payload) {
    if (!payload.value_at(pointer).empty()) return false;
    while (ends_in_operator(pointer)) {
        pointer.remove_suffix(1);
        if (!payload.value_at(pointer).empty()) return true;
    }
    return false;
}

boost::asio::awaitable<journal_slice::piece>
read_newest_in_stream(shard_services& shard, const std::string& stream) {
    const auto deadline = read_deadline(shard.hub.limits());
    const read_queue::slot engine = co_await shard.hub.queue.take_slot(deadline);
    const auto info = co_await engine->info(stream, deadline);
    if (!info) co_return journal_slice::piece{};
    const store::read_request newest{
        .stream = stream,
        .after = std::max<offset_t>(info->bounds.head - 1, 0),
        .events_max = 1,
        .includes_kept = true};
    store::event_page page = co_await engine->read(newest, deadline);
    co_return journal_slice::piece::of({}, std::move(page));
}

boost::asio::awaitable<journal_slice::piece>
read_newest_in_pattern(shard_services& shard, const access& rights, const name_pattern& names) {
    const read_queue::slot engine = co_await shard.hub.queue.take_slot();
    const hub_limits limits = shard.hub.queue.limits_for(engine);
    const store::journal_request only_head{.entries_max = 0};
    const auto journal = co_await engine->read_journal(only_head, read_deadline(limits));
    slice_request wanted{.prefix = names.prefix};
    wanted.from.epoch = journal.epoch;
    wanted.from.place.entry = journal.head;
    wanted.from.began = journal.head;
    wanted.is_wanted = [&names, &rights](std::string_view stream) {
        return names.has(stream) && rights.may(auth::right::subscribe, stream);
    };
    const view_options unfiltered;
    const search_cursor one_event{1};
    const located_start start =
        co_await locate_last(*engine, limits, wanted, unfiltered, one_event);
    wanted.from.place = start.place;
    journal_slice slice = co_await read_slice(*engine, limits, wanted);
    if (slice.pieces.empty()) co_return journal_slice::piece{};
    co_return std::move(slice.pieces.front());
}

} // namespace

bool may_be_comparison(const view_options& view) noexcept {
    return std::ranges::any_of(view.conditions, ends_in_operator, &payload_condition::pointer);
}

boost::asio::awaitable<void>
reject_comparisons(shard_services& shard, const access& rights, const subscribe_request& request) {
    auto reading = request.pattern ? read_newest_in_pattern(shard, rights, request.pattern->names)
                                   : read_newest_in_stream(shard, request.stream);
    const journal_slice::piece newest = co_await std::move(reading);
    if (newest.events.empty()) co_return;
    payload_matcher payload(newest.events.back());
    for (const payload_condition& condition : request.view.conditions)
        if (is_comparison(condition.pointer, payload))
            throw problem_with_input(
                kind::invalid_parameter,
                "`where` supports only `=`, without spaces around it, as in /status=paid; the "
                "newest event has no field ",
                quote_input(condition.pointer)
            );
}

} // namespace streamld::api
