#include "simulation/world/fake_engine.hpp"

#include "simulation/world/ledger_reads.hpp"

namespace streamld::simulation {

using boost::asio::awaitable;

offset_t fake_engine::number_of(const std::string& payload) const {
    const auto at = numbers_.find(payload);
    return at == numbers_.end() ? 0 : at->second;
}

store::append_outcome fake_engine::commit(const store::append_request& request) {
    const auto outcome = ledger_.append(request);
    const std::string& epoch = ledger_.log_of(request.stream).bounds.epoch;
    numbers_[request.events.front().payload] = outcome.first;
    trace_.note(
        request.closes ? sight::closed : sight::stored, request.stream, outcome.last, epoch
    );
    notices_.add_append({request, epoch, outcome.first});
    if (request.closes) notices_.add_hint({request.stream, outcome.last, true});
    return outcome;
}

awaitable<store::append_outcome>
fake_engine::append(store::append_request request, deadline_t deadline) {
    std::optional<store::append_outcome> outcome;
    const auto work = [&] {
        if (!ledger_.log_of(request.stream).bounds.is_closed) outcome = commit(request);
    };
    co_await calls_.make(call_kind::write, deadline, work);
    if (!outcome) throw store::error(store::errc::stream_closed);
    co_return *outcome;
}

awaitable<store::event_page> fake_engine::read(store::read_request request, deadline_t deadline) {
    store::event_page page;
    const auto work = [&] {
        trace_.note(
            sight::store_read,
            request.stream,
            request.after,
            request.events_max == 0 ? "bounds" : "page"
        );
        page = page_of(ledger_.log_of(request.stream), request);
    };
    co_await calls_.make(call_kind::read, deadline, work);
    co_return page;
}

awaitable<std::optional<store::stream_info>>
fake_engine::info(std::string stream, deadline_t deadline) {
    const store::start_point live;
    const std::string any_key;
    const store::position place = co_await locate(stream, live, any_key, deadline);
    if (!place.info.bounds.exists) co_return std::nullopt;
    co_return place.info;
}

awaitable<store::position> fake_engine::locate(
    std::string stream, store::start_point start, std::string key, deadline_t deadline
) {
    store::position place;
    const auto work = [&] {
        const store::stream_bounds& bounds = ledger_.log_of(stream).bounds;
        trace_.note(sight::store_read, stream, bounds.head, "bounds");
        place.info = {stream, bounds};
        place.after = start.kind == store::start_kind::live ? bounds.head : bounds.horizon;
        if (start.kind == store::start_kind::last)
            place.after = before_newest(ledger_.log_of(stream), key);
    };
    co_await calls_.make(call_kind::read, deadline, work);
    co_return place;
}

awaitable<std::vector<store::stream_info>> fake_engine::streams(
    std::string prefix, std::string after, std::size_t limit, deadline_t deadline
) {
    std::vector<store::stream_info> found;
    const auto work = [&] {
        for (const auto& [name, log] : ledger_.now().streams)
            if (log.bounds.exists && name.starts_with(prefix) && name > after &&
                found.size() < limit)
                found.push_back({name, log.bounds});
    };
    co_await calls_.make(call_kind::read, deadline, work);
    co_return found;
}

awaitable<store::latest_offsets>
fake_engine::find_latest(store::latest_request request, deadline_t deadline) {
    store::latest_offsets found;
    const auto work = [&] {
        trace_.note(sight::store_read, request.stream, request.after, "latest");
        found = latest_of(ledger_.log_of(request.stream), request);
    };
    co_await calls_.make(call_kind::read, deadline, work);
    co_return found;
}

awaitable<store::journal_page>
fake_engine::read_journal(store::journal_request request, deadline_t deadline) {
    store::journal_page page;
    const auto work = [&] {
        trace_.note(sight::store_read, "journal", request.after, request.prefix);
        page = journal_of(ledger_.now(), request);
    };
    co_await calls_.make(call_kind::read, deadline, work);
    if (!request.wants_deletions)
        std::erase_if(page.entries, [](const store::journal_entry& entry) {
            return entry.kind == store::journal_kind::deletion;
        });
    co_return page;
}

awaitable<std::vector<offset_t>>
fake_engine::deleted_heads(std::vector<std::string> names, deadline_t deadline) {
    std::vector<offset_t> heads;
    const auto work = [&] {
        for (const std::string& name : names) {
            const std::int64_t entry = ledger_.log_of(name).deletion_entry;
            heads.push_back(entry == 0 ? 0 : ledger_.now().journal.at(entry - 1).through);
        }
    };
    co_await calls_.make(call_kind::read, deadline, work);
    co_return heads;
}

} // namespace streamld::simulation
