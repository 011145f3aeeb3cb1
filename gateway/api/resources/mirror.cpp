// POST /streamld/mirror: what a mirror of this gateway asks (gateway/mirror/README.md).
// It waits as a long-poll does.

#include "api/exchange/answers.hpp"
#include "api/exchange/route.hpp"
#include "api/http/problem.hpp"
#include "api/read/open_read.hpp"
#include "api/read/replica_wait.hpp"
#include "hub/pattern/journal_watch.hpp"
#include "mirror/answering.hpp"
#include "mirror/digest.hpp"
#include "mirror/status.hpp"
#include "store/backend/store_health.hpp"

#include <list>

namespace streamld::api {

namespace {

constexpr std::size_t question_bytes_max = std::size_t{1} << 20;

/// A mirror that has copied from the primary would take a lagging standby for a restored store.
boost::asio::awaitable<void> await_copied(exchange& request, const mirror::question& asked) {
    subscribe_request read{.pattern = pattern_request{{}, parse_position(asked.position)}};
    co_await admit_read(request.shard, request.rights, read);
    read.pattern.reset();
    for (const auto& [stream, after] : asked.cursors) {
        if (!store::is_valid_name(stream) || !request.rights.may(auth::right::subscribe, stream))
            continue;
        read.stream = stream;
        read.start = {store::start_kind::after, after};
        co_await admit_read(request.shard, request.rights, read);
    }
}

/// The stale streams that the mirror requests and may read.
std::vector<std::string> find_stale(const exchange& request, const mirror::question& asked) {
    std::vector<std::string> stale = request.shard.hub.stale.copies(asked.patterns);
    for (const store::capture_status& capture : *request.shard.hub.stale.captures())
        if (capture.is_stale())
            stale.push_back(capture.streams.low + (capture.streams.is_prefix ? "*" : ""));
    if (const auto& token = request.rights.allowed(); token && !stale.empty())
        stale = intersect_patterns(stale, token->patterns(&auth::permissions::subscribe));
    return intersect_patterns(stale, asked.patterns);
}

boost::asio::awaitable<mirror::answer> wait_for_news(exchange& request, mirror::question asked) {
    shard_services& shard = request.shard;
    const auto until = watchdog::clock::now() + asked.wait;
    const auto progress = [&] {
        if (const auto replica = shard.shared.engine.figures().replica)
            if (replica->state == store::replica_state::lagging ||
                replica->state == store::replica_state::disconnected)
                return mirror::progress::lagging;
        return shard.shared.mirroring != nullptr
                   ? shard.shared.mirroring->progress_for(asked.patterns)
                   : mirror::progress::current;
    };
    const auto is_over = [&] {
        return watchdog::clock::now() >= until || shard.shared.is_draining ||
               request.rights.why_ended() ||
               (asked.known_progress && asked.known_progress != progress());
    };
    wakeup news(shard.turn);
    std::list<journal_watch> watches;
    for (const std::string& pattern : asked.patterns)
        watches.emplace_back(shard.feeds, name_pattern::of(pattern).prefix, news);
    const watchdog::member alarm{shard.watchdog, [&](watchdog::clock::time_point) {
                                     if (is_over()) news.notify();
                                 }};
    const auto may_read = [&](std::string_view stream) {
        return request.rights.may(auth::right::subscribe, stream);
    };
    for (;;) {
        read_queue::slot slot = co_await request.take_read_slot();
        reauthorize(request);
        const mirror::source from{request.engine(), may_read, request.deadline()};
        const mirror::progress before = progress(); // The answer has at least that much.
        mirror::answer given = co_await mirror::find_answer(from, asked);
        slot.reset();
        given.upstream = before;
        auto stale = find_stale(request, asked);
        const bool has_other_stale = mirror::stale_digest(stale) != asked.known_stale;
        given.is_stale_unchanged = !has_other_stale && !stale.empty();
        if (has_other_stale) given.stale = std::move(stale);
        if (const auto& token = request.rights.allowed())
            mirror::add_access(given, asked, token->patterns(&auth::permissions::subscribe));
        const bool has_news = !given.streams.empty() || given.is_position_lost || has_other_stale;
        if (has_news || asked.list || asked.compare || is_over()) co_return given;
        asked.position = given.position;
        if (!given.has_more) co_await news.wait();
    }
}

answer_t answer_mirror(exchange& request) {
    co_await read_body(request, question_bytes_max);
    auto asked = mirror::parse_question(request.http->body());
    if (!asked)
        throw problem(
            kind::invalid_payload,
            "this path is only for `streamld mirror`; other clients use /events?match=PATTERN"
        );
    if (is_replica(request.shard)) co_await await_copied(request, *asked);
    mirror::answer given = co_await wait_for_news(request, std::move(*asked));
    reauthorize(request);
    if (request.shared.mirroring != nullptr) given.hops = request.shared.mirroring->hops();

    net::response answer;
    answer.set("Content-Type", mirror::answer_type);
    answer.set("Cache-Control", "no-store");
    answer.body = mirror::encode(given);
    answer.is_exact = true;
    co_return answer;
}

} // namespace

route_list mirror_routes() {
    return {route("POST", "/streamld/mirror", right::subscribe, answer_mirror)};
}

} // namespace streamld::api
