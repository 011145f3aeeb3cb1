#include "api/services/live_readers.hpp"

#include "auth/policy.hpp"
#include "base/json_string.hpp"
#include "base/split.hpp"
#include "base/units.hpp"

#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <algorithm>
#include <utility>

namespace streamld::api {

namespace {

// Between two chances for others: about a tenth of a millisecond.
constexpr int looks_a_step = 100;

std::string json_strings(const std::vector<std::string>& texts) {
    std::string list;
    for (const std::string& text : texts)
        append_json_string(list += list.empty() ? '[' : ',', text);
    return list + ']';
}

void describe_view(json_object& reader, const view_options& view) {
    if (view.keys.size() == 1) reader.text("key", view.keys.front());
    if (view.keys.size() > 1) reader.raw("key", json_strings(view.keys));
    if (!view.key_prefix.empty()) reader.text("keyPrefix", view.key_prefix);
    std::vector<std::string> conditions;
    for (const payload_condition& condition : view.conditions)
        conditions.push_back(condition.pointer + '=' + condition.value);
    if (!conditions.empty()) reader.raw("where", json_strings(conditions));
    if (view.sends_removals) reader.boolean("removals", true);
    if (view.is_conflated()) reader.text("conflate", format_duration(view.conflate));
}

} // namespace

live_readers::entry::entry(
    live_readers& owner,
    const live_client& who,
    const subscription& reader,
    const std::string& consumer
)
    : number_(owner.numbers_.fetch_add(1, std::memory_order_relaxed) + 1),
      since_(std::time(nullptr)), who_(who), reader_(reader),
      consumer_(consumer.empty() ? nullptr : std::make_unique<const std::string>(consumer)) {
    owner.entries_.push_back(*this); // A shard's numbers only grow.
}

bool live_readers::entry::is_wanted(const reader_query& asked) const {
    const bool is_named =
        asked.streams.empty() || std::ranges::any_of(asked.streams, [&](const std::string& name) {
            return reader_.is_pattern() ? covers(reader_.name(), name) : reader_.name() == name;
        });
    return is_named && (asked.allowed == nullptr ||
                        auth::decide(asked.allowed.get(), auth::right::admin, reader_.name()) ==
                            auth::decision::allowed);
}

bool live_readers::entry::matches_search(const reader_query& asked) const {
    if (asked.search.empty()) return true;
    std::string names = who_.address + ' ';
    names += reader_.name();
    if (who_.token) names += ' ' + who_.token->subject;
    if (shows_consumer(asked.allowed.get())) names += ' ' + *consumer_;
    names = lower_case(names);
    for (std::string_view words = asked.search; !words.empty();)
        if (names.find(take_part(words, ' ')) == std::string::npos) return false;
    return true;
}

bool live_readers::entry::shows_consumer(const auth::grant* asker) const {
    return consumer_ &&
           (asker == nullptr ||
            auth::may_use_consumer(*asker, auth::right::admin, reader_.name(), *consumer_));
}

std::string live_readers::entry::to_json(const auth::grant* asker) const {
    std::string text;
    json_object object(text);

    object.number("id", static_cast<std::int64_t>(number_)).text("transport", name_of(who_.by));
    object.text("stream", reader_.name()); // Also for a pattern, as the manual says.
    if (reader_.is_pattern()) object.text("match", reader_.name());
    object.number("cursor", reader_.place().cursor).number("lag", reader_.lag());
    object.number("since", since_).text("client", who_.address);
    if (who_.token && !who_.token->subject.empty()) object.text("subject", who_.token->subject);
    if (shows_consumer(asker)) object.text("consumer", *consumer_);
    describe_view(object, reader_.view());
    object.close();
    return text;
}

/// What is found goes by its number: entries may come and go between two steps.
boost::asio::awaitable<std::vector<listed_reader>> live_readers::list(reader_query asked) const {
    const auto here = co_await boost::asio::this_coro::executor;
    std::vector<listed_reader> found;
    for (;;) {
        auto at = entries_.upper_bound(asked.after);
        for (int looks = 0; looks < looks_a_step && at != entries_.end(); ++looks, ++at) {
            if (found.size() == asked.limit) co_return found;
            asked.after = at->number_;
            if (at->is_wanted(asked) && at->matches_search(asked))
                found.push_back({at->number_, at->to_json(asked.allowed.get())});
        }
        if (at == entries_.end()) co_return found;
        co_await boost::asio::post(here, boost::asio::use_awaitable);
    }
}

void live_readers::entry::lower(
    std::span<const std::string> names, std::span<retention::slowest_reader> slowest
) const {
    if (reader_.lag() == 0) return;
    const std::int64_t cursor = reader_.place().cursor;
    if (!reader_.is_pattern()) {
        const auto name = std::ranges::lower_bound(names, reader_.name());
        if (name == names.end() || *name != reader_.name()) return;
        store::offset_t& offset = slowest[static_cast<std::size_t>(name - names.begin())].offset;
        offset = std::min(offset, cursor);
        return;
    }
    const bool is_inside = reader_.range_position().second != store::offset_max;
    const std::int64_t complete =
        is_inside ? std::min(cursor, reader_.range_position().first - 1) : cursor;
    for (std::size_t i = 0; i < names.size(); ++i)
        if (complete < slowest[i].entry && covers(reader_.name(), names[i]) &&
            (!who_.token || auth::decide(who_.token.get(), auth::right::subscribe, names[i]) ==
                                auth::decision::allowed))
            slowest[i].entry = std::max<std::int64_t>(complete, 0);
}

boost::asio::awaitable<void> live_readers::find_slowest(
    std::span<const std::string> names, std::span<retention::slowest_reader> slowest
) const {
    const auto here = co_await boost::asio::this_coro::executor;
    for (std::uint64_t after = 0;;) {
        auto at = entries_.upper_bound(after);
        for (int looks = 0; looks < looks_a_step && at != entries_.end(); ++looks, ++at) {
            after = at->number_;
            at->lower(names, slowest);
        }
        if (at == entries_.end()) co_return;
        co_await boost::asio::post(here, boost::asio::use_awaitable);
    }
}

} // namespace streamld::api
