#include "api/websocket/websocket_subscriptions.hpp"

#include "api/exchange/answers.hpp"
#include "api/read/last_search.hpp"
#include "api/read/saved_positions.hpp"
#include "delivery/websocket_sink.hpp"

namespace streamld::api {

namespace {

constexpr std::size_t cancelled_searches_max = 100; // Each stays until its next turn.

/// Searches at most one slice, and can be called again with the request that it returns.
boost::asio::awaitable<subscription_start>
open_subscription(const websocket_client& client, subscribe_request request) {
    if (!request.full_search) search_to_end(request);
    if (request.full_search) {
        co_await search_one_slice(client.shard, client.rights, request, client.format());
        if (!request.full_search->is_done()) co_return request;
    }
    co_return co_await open_read(client.shard, client.rights, std::move(request), client.format());
}

} // namespace

boost::asio::awaitable<websocket_start>
open_subscriptions(const websocket_client& client, std::vector<subscribe_request> requests) {
    websocket_start start;
    for (subscribe_request& request : requests) {
        try {
            subscription_start opened = co_await open_subscription(client, std::move(request));
            start.subscriptions.emplace_back(std::move(opened));
        } catch (const problem& rejection) {
            start.subscriptions.emplace_back(rejection);
            start.has_store_failed = rejection.which() == kind::store_unavailable;
        } catch (const store::error& failure) {
            start.subscriptions.emplace_back(problem(failure));
            start.has_store_failed = true;
        }
        if (start.has_store_failed) break;
    }
    co_return start;
}

websocket_subscriptions::websocket_subscriptions(
    websocket_client& client, nursery& jobs, std::string url_ref_json
)
    : client_(client), jobs_(jobs), url_ref_json_(std::move(url_ref_json)),
      active_(client.shard, client.who, jobs, [this](const auto& ended, ending why) {
          subscription_ended(ended.read.source(), why);
      }) {}

void websocket_subscriptions::begin(websocket_start start) {
    for (auto& result : start.subscriptions) {
        if (const auto* rejection = std::get_if<problem>(&result))
            client_.reject(*rejection, url_ref_json_);
        else
            start_subscription(
                std::get<subscription_start>(std::move(result)), url_ref_json_, true
            );
    }
    if (start.has_store_failed) close_after_store_failure();
}

void websocket_subscriptions::close_after_store_failure() {
    client_.connection->start_close(try_again_later, "the store cannot be read at the moment");
}

void websocket_subscriptions::subscription_ended(const subscription& ended, ending why) {
    constexpr std::size_t logged_positions_max = 100;
    if (why == ending::store_failed) close_after_store_failure();
    const bool ends_connection = why == ending::store_failed || why == ending::shutdown;
    if (ends_connection && last_positions_.size() < logged_positions_max)
        last_positions_.push_back(ended.place());
}

void websocket_subscriptions::close(ending why) {
    for (const auto* entry : active_.entries())
        last_positions_.push_back(entry->read.source().place());
    client_.shard.client_log.ended(client_.who, why, last_positions_);
    active_.stop_all(why);
    for (pending_search& search : searches_)
        search.is_cancelled = true;
}

/// An error has the subscription's own ref, so that the client knows which one has ended.
void websocket_subscriptions::apply_rights() {
    active_.remove_if(ending::expired, [this](const subscription_set::entry& entry) {
        const subscription& source = entry.read.source();
        if (client_.rights.may(auth::right::subscribe, source.is_pattern() ? "" : source.name()))
            return false;
        const problem ended(
            kind::forbidden,
            "the new token lacks the `subscribe` permission for " + quote_input(source.name())
        );
        client_.send(ended.to_message(entry.ref_json));
        return true;
    });
    const auto granted = client_.who.token->patterns(&auth::permissions::subscribe);
    for (const subscription_set::entry* const entry : active_.entries())
        entry->read.source().set_grant(granted);
}

void websocket_subscriptions::end_subscription(const subscribe_request& named, ending why) {
    active_.remove_if(why, [&named](const subscription_set::entry& entry) {
        const subscription& source = entry.read.source();
        return source.is_pattern() == named.pattern.has_value() && source.name() == named.name();
    });
    for (pending_search& search : searches_)
        search.is_cancelled |=
            search.is_pattern == named.pattern.has_value() && search.name == named.name();
}

boost::asio::awaitable<void> websocket_subscriptions::subscribe(const websocket_message& message) {
    subscribe_request asked = message.to_subscribe_request(*client_.names);
    asked.received_at = client_.connection->received_at();
    asked.accepts_batches = message.accepts_batches();
    const std::string ref_json{message.ref_json()};
    // A refused request must not end the earlier one.
    require_read_permission(client_.rights, asked);
    end_subscription(asked, ending::replaced);
    const std::size_t limit_count = client_.shard.settings.subscriptions_per_connection_max;
    const auto cancelled =
        static_cast<std::size_t>(std::ranges::count_if(searches_, &pending_search::is_cancelled));
    if (active_.entries().size() + searches_.size() - cancelled >= limit_count ||
        cancelled > cancelled_searches_max)
        throw client_.shard.shared.limits.refuse(limit::subscriptions, client_.shard.counters);
    asked.allows_missing_snapshot = !ref_json.empty();
    subscription_start start = co_await open_subscription(client_, std::move(asked));
    start_subscription(std::move(start), ref_json, false);
}

void websocket_subscriptions::start_subscription(
    subscription_start start, const std::string& ref_json, bool is_in_url
) {
    const auto* const searching = std::get_if<subscribe_request>(&start);
    if (searching == nullptr) return follow(std::get<opened_read>(std::move(start)), ref_json);
    searches_.push_front({searching->name(), searching->pattern.has_value(), is_in_url});
    searching->full_search->has_client_left = [&entry = searches_.front()] {
        return entry.is_cancelled;
    };
    jobs_.spawn("websocket search", finish_search(std::move(start), ref_json, searches_.begin()));
}

boost::asio::awaitable<void> websocket_subscriptions::finish_search(
    subscription_start start, std::string ref_json, std::list<pending_search>::iterator entry
) {
    std::optional<problem> fault;
    try {
        while (std::holds_alternative<subscribe_request>(start) && !entry->is_cancelled) {
            subscribe_request request = std::get<subscribe_request>(std::move(start));
            start = co_await open_subscription(client_, std::move(request));
        }
        // The client may have sent another token meanwhile.
        if (!entry->is_cancelled)
            require_read_permission(client_.rights, std::get<opened_read>(start).request);
    } catch (const problem& refused) {
        fault = refused;
    } catch (const store::error& refused) {
        fault.emplace(refused);
    }
    const bool is_cancelled = entry->is_cancelled || client_.rights.why_ended();
    const bool is_in_url = entry->is_in_url;
    searches_.erase(entry);
    if (is_cancelled) co_return;
    if (!fault) co_return follow(std::get<opened_read>(std::move(start)), ref_json);
    client_.reject(*fault, ref_json);
    // Such a client subscribes again only by reconnecting.
    if (is_in_url && fault->which() == kind::store_unavailable) close_after_store_failure();
}

void websocket_subscriptions::follow(opened_read opened, const std::string& ref_json) {
    if (const auto gap = opened.gap()) return client_.send(signal_json(*gap, false, ref_json));
    const std::string& name = opened.request.name();
    // StreamLD's binding has no confirmation, so a client without a ref gets it only as a warning.
    const bool is_table = opened.request.latest_through.has_value();
    const bool is_confirmed = !ref_json.empty() || opened.notice().has(omission::rows_lost) ||
                              (is_table && opened.notice().has(omission::stale));
    if (is_confirmed && opened.request.pattern)
        client_.send(pattern_subscribed_answer(
            name,
            opened.pattern.from,
            opened.notice(),
            client_.rights.fingerprint_for(name),
            ref_json
        ));
    else if (is_confirmed)
        client_.send(subscribed_answer(name, opened.stream, ref_json));
    auto output = std::make_unique<websocket_sink>(
        *client_.connection,
        ref_json,
        client_.is_jsonld,
        opened.request.accepts_batches ? client_.shard.batches : nullptr
    );
    if (opened.notice().has(omission::stale))
        output->signal(opened.signal_at_start(signal_kind::stale));
    active_.add(std::move(opened), std::move(output), ref_json);
}

void websocket_subscriptions::unsubscribe(const websocket_message& message) {
    const subscribe_request named = message.to_subscribe_request(*client_.names);
    end_subscription(named, ending::client_left);
    if (message.ref_json().empty()) return;
    if (named.pattern)
        client_.send(pattern_unsubscribed_answer(named.pattern->names.text, message.ref_json()));
    else
        client_.send(unsubscribed_answer(named.stream, message.ref_json()));
}

boost::asio::awaitable<void> websocket_subscriptions::save_offset(const websocket_message& message
) {
    refuse_on_replica(client_.shard);
    message.check_members();
    if (auto named = message.to_pattern_consumer()) {
        const auto deadline =
            std::chrono::steady_clock::now() + client_.shard.settings.store_timeout;
        client_.rights.require(auth::right::subscribe, named->pattern);
        client_.rights.require_consumer(named->pattern, named->consumer);
        const auto stored = co_await save_position(client_.shard, *named, deadline);
        named->position = stored.position;
        if (!message.ref_json().empty())
            client_.send(position_saved_answer(*named, stored.has_advanced, message.ref_json()));
        co_return;
    }
    const std::string stream = message.stream(*client_.names);
    client_.rights.require(auth::right::subscribe, stream);
    const std::string consumer = message.text("consumer");
    client_.rights.require_consumer(stream, consumer);
    const offset_to_save wanted = message.to_offset();
    const offset_outcome outcome =
        co_await api::save_offset(client_.shard, stream, consumer, wanted);
    const std::string_view ref_json = message.ref_json();
    if (const auto* gap = std::get_if<read_signal>(&outcome))
        client_.send(signal_json(*gap, false, ref_json));
    else if (!ref_json.empty())
        client_.send(
            offset_saved_answer(stream, consumer, std::get<store::save_outcome>(outcome), ref_json)
        );
}

} // namespace streamld::api
