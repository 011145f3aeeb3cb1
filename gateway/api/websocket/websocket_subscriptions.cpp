#include "api/websocket/websocket_subscriptions.hpp"

#include "api/live/pattern_start.hpp"
#include "api/services/live_readers.hpp"
#include "delivery/pattern_sinks.hpp"
#include "delivery/websocket_sink.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace streamld::api {

void close_without_log(net::websocket_connection& connection) {
    static constexpr net::close_cause try_again_later{1013, ending::store_failed};
    connection.start_close(try_again_later, "the store cannot be read at the moment");
}

/// A subscription with its way out.
class websocket_subscriptions::reader : public resident {
public:
    explicit reader(websocket_subscriptions& owner) noexcept : owner_(owner) {}

    ~reader() override { std::erase(owner_.readers_, this); }

    reader(const reader&) = delete;
    reader& operator=(const reader&) = delete;

    boost::asio::awaitable<bool> work() final {
        const std::optional<ending> ended = co_await advance();
        if (ended == ending::store_failed) close_without_log(owner_.connection_);
        if (ended == ending::store_failed || ended == ending::shutdown) owner_.remember(place());
        co_return !ended;
    }

    void cancel() noexcept final { stop(ending::shutdown); }

    [[nodiscard]] virtual bool is_for(const subscribe_request& named) const noexcept = 0;
    [[nodiscard]] virtual bool is_allowed(const access& rights) const noexcept = 0;
    [[nodiscard]] virtual const std::string& ref_json() const noexcept = 0;
    [[nodiscard]] virtual reader_place place() const = 0;
    virtual boost::asio::awaitable<std::optional<ending>> advance() = 0;
    virtual void stop(ending why) noexcept = 0;
    virtual void tell_position() = 0;

private:
    websocket_subscriptions& owner_;
};

class websocket_subscriptions::pattern_reader final : public reader {
public:
    pattern_reader(
        websocket_subscriptions& owner,
        const subscribe_request& asked,
        pattern_opening found,
        std::string ref_json
    )
        : reader(owner), to_(owner.connection_, found.feed->key, std::move(ref_json)),
          from_(owner.shard_.hub, std::move(found), to_, pattern_options_of(asked, owner.who_)),
          listed_(owner.shard_.readers, owner.who_, from_) {}

    bool is_for(const subscribe_request& named) const noexcept override {
        return named.pattern && named.pattern->names.text == from_.pattern();
    }

    bool is_allowed(const access& rights) const noexcept override {
        return rights.may(auth::right::subscribe, {});
    }

    const std::string& ref_json() const noexcept override { return to_.ref_json(); }

    reader_place place() const override { return place_of(from_); }

    boost::asio::awaitable<std::optional<ending>> advance() override { return from_.advance(); }

    wakeup& wake() noexcept override { return from_.wake(); }

    void stop(ending why) noexcept override { from_.stop(why); }

    void tell_position() override { from_.ask_for_position(); }

private:
    pattern_websocket_sink to_;
    pattern_subscription from_;
    live_readers::entry listed_;
};

class websocket_subscriptions::stream_reader final : public reader {
public:
    stream_reader(
        websocket_subscriptions& owner,
        const subscribe_request& asked,
        opening found,
        std::string ref_json
    )
        : reader(owner),
          to_(owner.connection_, asked.stream, std::move(ref_json), owner.is_jsonld_),
          from_(owner.shard_.hub, std::move(found), to_, options_of(asked)),
          listed_(owner.shard_.readers, owner.who_, from_, asked.start.consumer) {}

    bool is_for(const subscribe_request& named) const noexcept override {
        return named.stream == to_.stream();
    }

    bool is_allowed(const access& rights) const noexcept override {
        return rights.may(auth::right::subscribe, to_.stream());
    }

    const std::string& ref_json() const noexcept override { return to_.ref_json(); }

    reader_place place() const override { return {to_.stream(), from_.position()}; }

    boost::asio::awaitable<std::optional<ending>> advance() override { return from_.advance(); }

    wakeup& wake() noexcept override { return from_.wake(); }

    void stop(ending why) noexcept override { from_.stop(why); }

    void tell_position() override { to_.tell_position(); }

private:
    static subscription_options options_of(const subscribe_request& asked) {
        subscription_options options;
        options.key = asked.key;
        options.epoch = asked.epoch;
        options.by = transport::websocket;
        return options;
    }

    websocket_sink to_;
    subscription from_;
    live_readers::entry listed_;
};

void websocket_subscriptions::begin(
    const subscribe_request& asked, opening found, std::string ref_json
) {
    keep(std::make_unique<stream_reader>(*this, asked, std::move(found), std::move(ref_json)));
}

void websocket_subscriptions::begin(
    const subscribe_request& asked, pattern_opening found, std::string ref_json
) {
    keep(std::make_unique<pattern_reader>(*this, asked, std::move(found), std::move(ref_json)));
}

void websocket_subscriptions::keep(std::unique_ptr<reader> one) {
    readers_.push_back(one.get());
    home_.keep("websocket reader", std::move(one));
}

void websocket_subscriptions::end(const subscribe_request& named, ending why) {
    const auto at = std::find_if(readers_.begin(), readers_.end(), [&named](const reader* one) {
        return one->is_for(named);
    });
    if (at == readers_.end()) return;
    (*at)->stop(why);
    readers_.erase(at);
}

void websocket_subscriptions::end_all(ending why) noexcept {
    for (reader* const one : readers_)
        one->stop(why);
}

std::vector<websocket_subscriptions::uncovered>
websocket_subscriptions::end_uncovered(const access& rights) {
    std::vector<uncovered> ended;
    std::erase_if(readers_, [&](reader* one) {
        if (one->is_allowed(rights)) return false;
        ended.push_back({one->place().stream, one->ref_json()});
        one->stop(ending::expired);
        return true;
    });
    return ended;
}

void websocket_subscriptions::remember(reader_place ended) {
    constexpr std::size_t places_max = 100;
    if (ended_places_.size() < places_max) ended_places_.push_back(std::move(ended));
}

std::vector<reader_place> websocket_subscriptions::places() const {
    std::vector<reader_place> all = ended_places_;
    for (const reader* const one : readers_)
        all.push_back(one->place());
    return all;
}

void websocket_subscriptions::tell_positions() {
    for (reader* const one : readers_)
        one->tell_position();
}

} // namespace streamld::api
