#include "mirror/plan.hpp"

#include <boost/test/unit_test.hpp>

#include <string>
#include <string_view>
#include <vector>

BOOST_AUTO_TEST_SUITE(mirror_plan)

namespace store = streamld::store;
using std::to_string;
using store::offset_t;
using store::stream_bounds;
using streamld::mirror::held_stream;
using streamld::mirror::refusal;
using streamld::mirror::stream_news;

constexpr const char* first_epoch = "aaaaaaaaaaaaaaaa";

stream_bounds at(offset_t head, offset_t horizon = 0) {
    return {true, first_epoch, head, horizon};
}

stream_bounds recreated(offset_t head, offset_t horizon = 0) {
    return {true, "bbbbbbbbbbbbbbbb", head, horizon};
}

stream_bounds restored(offset_t head) {
    return {true, "000000cccccccccc", head};
}

stream_bounds deleted(offset_t head) {
    return {false, "", head, head};
}

stream_bounds compacted(offset_t head, offset_t horizon, offset_t purged_through = 0) {
    return {true, first_epoch, head, horizon, false, 0, purged_through};
}

stream_bounds closed(stream_bounds bounds) {
    bounds.is_closed = true;
    return bounds;
}

std::vector<store::transfer_event> events(const std::vector<offset_t>& offsets) {
    std::vector<store::transfer_event> result;
    result.reserve(offsets.size());
    for (const offset_t offset : offsets)
        result.push_back({.offset = offset, .payload = "1"});
    return result;
}

held_stream local(const stream_bounds& bounds, held_stream held = {}) {
    held.info = {"s", bounds};
    if (bounds.head > bounds.horizon) held.last = events({bounds.head}).front();
    return held;
}

stream_news upstream(
    const stream_bounds& bounds, const std::vector<offset_t>& offsets = {}, stream_news news = {}
) {
    news.info = {"s", bounds};
    news.events = events(offsets);
    return news;
}

stream_news kept(offset_t after, offset_t through, const std::vector<offset_t>& offsets) {
    return {.kept = {after, through, events(offsets)}};
}

/// The resulting bounds have the form floor/horizon/head.
std::string describe_piece(const store::stream_piece& piece) {
    const stream_bounds& bounds = piece.stream.bounds;
    std::string text;
    if (piece.change) text += piece.change->keeps_events ? ", adopt" : ", rewind";
    if (piece.replaced_through > 0)
        text += ", replace " + to_string(piece.replaced_after + 1) + "-" +
                to_string(piece.replaced_through);
    if (!piece.events.empty()) text += ", add";
    for (const auto& event : piece.events)
        text += " " + to_string(event.offset);
    if (!bounds.exists) return text + ", absent";
    text += ", " + to_string(bounds.floor()) + "/" + to_string(bounds.horizon) + "/" +
            to_string(bounds.head);
    if (bounds.purged_through > 0) text += ", purged " + to_string(bounds.purged_through);
    return bounds.is_closed ? text + ", close" : text;
}

std::string describe_plan(const streamld::mirror::plan& plan) {
    std::string text = plan.deletes ? ", delete" : "";
    if (plan.deleted_head > 0) text += ", deleted at " + to_string(plan.deleted_head);
    if (plan.trim_through > 0) text += ", trim " + to_string(plan.trim_through);
    if (plan.piece) text += describe_piece(*plan.piece);
    if (plan.load) text += ", load after " + to_string(plan.load->cursor);
    if (plan.has_gap) text += ", gap";
    if (plan.lag > 0) text += ", lag " + to_string(plan.lag);
    return text.erase(0, 2);
}

struct plan_decision {
    std::string_view situation;
    held_stream held;
    stream_news news;
    std::string_view steps;
    refusal refused = refusal::none;
};

void check_plans(const std::vector<plan_decision>& table) {
    for (const plan_decision& row : table) {
        BOOST_TEST_INFO_SCOPE(row.situation);
        const auto plan = make_plan(row.held, row.news);
        BOOST_TEST(describe_plan(plan) == row.steps);
        BOOST_TEST((plan.refused == row.refused));
        if (plan.piece) BOOST_TEST(plan.piece->stream.bounds.epoch == row.news.info.bounds.epoch);
    }
}

BOOST_AUTO_TEST_CASE(a_copy_gets_each_event_once_and_in_order) {
    check_plans({
        {"a new stream", local({}), upstream(at(2), {1, 2}), "add 1 2, 0/0/2"},
        {"a new empty stream", local({}), upstream(at(0)), "0/0/0"},
        {"up to date", local(at(2)), upstream(at(2), {2}), ""},
        {"overlapping events", local(at(2)), upstream(at(4), {1, 2, 3, 4}), "add 3 4, 0/0/4"},
        {"a partial response", local(at(2)), upstream(at(5), {3}), "add 3, 0/0/3, lag 2"},
        {"the next event is absent", local(at(2)), upstream(at(5), {4, 5}), "lag 3"},
        {"a survey finds a stream", local({}), upstream(at(5)), "lag 5"},
    });
}

BOOST_AUTO_TEST_CASE(a_write_is_conditional_on_the_head_and_marks_the_copy) {
    const auto piece = make_plan(local(at(2), {.mark = "m"}), upstream(at(3), {3})).piece.value();
    BOOST_TEST(piece.expected_head == 2);
    BOOST_TEST(piece.attributes.at(std::string(store::mirrored_attribute)) == "m");
}

BOOST_AUTO_TEST_CASE(a_copy_is_closed_only_after_the_last_event) {
    check_plans({
        {"at the head", local(at(2)), upstream(closed(at(2))), "0/0/2, close"},
        {"the last event", local(at(2)), upstream(closed(at(3)), {3}), "add 3, 0/0/3, close"},
        {"behind", local(at(2)), upstream(closed(at(4)), {3}), "add 3, 0/0/3, lag 1"},
        {"already closed", local(closed(at(2))), upstream(closed(at(2))), ""},
    });
}

BOOST_AUTO_TEST_CASE(a_trim_is_a_gap_only_if_it_passes_the_head_of_the_copy) {
    check_plans({
        {"below the head", local(at(3)), upstream(at(3, 2)), "trim 2"},
        {"at the head", local(at(3)), upstream(at(4, 3), {4}), "trim 3, add 4, 3/3/4"},
        {"past the head", local(at(3)), upstream(at(5, 4), {5}), "trim 3, add 5, 4/4/5, gap"},
        {"no event remains", local(at(3)), upstream(at(5, 5)), "trim 3, 5/5/5, gap"},
        {"before the first copy", local({}), upstream(at(5, 4), {5}), "add 5, 4/4/5"},
        {"the mirror keeps fewer events", local(at(3, 2)), upstream(at(3, 1), {2, 3}), ""},
    });
}

BOOST_AUTO_TEST_CASE(a_deletion_is_copied_with_its_head) {
    const auto again = upstream(recreated(5, 4), {5}, {.deleted_head = 4});
    check_plans({
        {"at the head", local(at(2)), upstream(deleted(2)), "delete"},
        {"after more events", local(at(2)), upstream(deleted(4)), "delete, deleted at 4"},
        {"already deleted", local(deleted(2)), upstream(deleted(2)), ""},
        {"created again", local(at(4)), again, "delete, add 5, 4/4/5"},
        {"created again later", local(at(2)), again, "delete, deleted at 4, add 5, 4/4/5"},
        {"before the first copy", local({}), again, "deleted at 4, add 5, 4/4/5"},
    });
}

BOOST_AUTO_TEST_CASE(a_locally_deleted_copy_reappears_with_the_next_event) {
    const auto held = local(deleted(2), {.deleted_epoch = first_epoch});
    BOOST_TEST(describe_plan(make_plan(held, upstream(at(2), {1, 2}))).empty());
    const auto piece = make_plan(held, upstream(at(3), {2, 3})).piece.value();
    BOOST_TEST(piece.expected_head == 2);
    BOOST_TEST(piece.stream.bounds.horizon == 2);
    BOOST_TEST(piece.stream.bounds.head == 3);
    BOOST_TEST(piece.events.size() == 1U);
}

BOOST_AUTO_TEST_CASE(after_a_restore_a_copy_keeps_its_events_only_if_the_upstream_has_them) {
    const auto same = upstream(restored(2), {1, 2});
    auto republished = same;
    republished.events.back().millisecond = 1;
    const std::string_view copied_again = "rewind, add 1 2, 0/0/2, gap";
    check_plans({
        {"the same events", local(at(2)), same, "adopt, 0/0/2"},
        {"more events", local(at(1)), same, "adopt, add 2, 0/0/2"},
        {"an empty stream", local(at(0)), upstream(restored(0)), "adopt, 0/0/0"},
        {"an event is lost", local(at(3)), same, copied_again},
        {"the close is lost", local(closed(at(2))), same, copied_again},
        {"the deletion is lost", local(deleted(2)), same, copied_again},
        {"an equal event with another time", local(at(2)), republished, copied_again},
        {"the stream is lost",
         local(at(2), {.is_absence_certain = true}),
         upstream({}),
         "rewind, absent, gap"},
    });
}

BOOST_AUTO_TEST_CASE(a_stream_that_cannot_be_continued_safely_is_refused_and_not_changed) {
    using enum refusal;
    auto different = upstream(at(3, 1), {2, 3});
    different.events.front().payload = "2";
    auto damaged = upstream(at(3), {3});
    damaged.events.front().payload.clear();
    const auto damaged_kept = upstream(compacted(3, 3), {}, {.kept = {2, 3, damaged.events}});
    check_plans({
        {"a local stream", local(recreated(1), {.is_own = true}), upstream(at(2)), "", own_stream},
        {"an empty local stream that is closed",
         local(closed(recreated(0)), {.is_own = true}),
         upstream(at(2)),
         "",
         own_stream},
        {"perhaps the wrong upstream", local(at(2)), upstream({}), "", missing},
        {"fewer events in the same epoch", local(at(2)), upstream(at(1)), "", lower_head},
        {"a different last event", local(at(2)), different, "", other_event},
        {"open again", local(closed(at(2))), upstream(at(2)), "", other_end},
        {"closed later", local(closed(at(2))), upstream(closed(at(3)), {3}), "", other_end},
        {"a damaged event", local(at(2)), damaged, "", bad_event},
        {"a damaged kept event", local(at(2)), damaged_kept, "", bad_event},
    });
}

BOOST_AUTO_TEST_CASE(a_copy_that_has_reached_the_horizon_follows_compaction_without_events) {
    check_plans({
        {"compacted", local(at(4)), upstream(compacted(4, 4)), "0/4/4"},
        {"purged", local(compacted(4, 3)), upstream(compacted(4, 3, 2)), "0/3/4, purged 2"},
        {"unchanged", local(compacted(4, 3, 2)), upstream(compacted(4, 3, 2)), ""},
        {"then trimmed", local(compacted(4, 3)), upstream(at(4, 3)), "trim 3"},
    });
}

BOOST_AUTO_TEST_CASE(a_copy_below_the_horizon_loads_kept_events_page_by_page) {
    const auto loading = local(compacted(5, 5), {.load = {{first_epoch, 5}}});
    const auto page = [](offset_t after, offset_t through, const std::vector<offset_t>& offsets) {
        return upstream(compacted(9, 8), {9}, kept(after, through, offsets));
    };
    check_plans({
        {"the first page",
         local(at(2)),
         page(2, 5, {4}),
         "replace 3-5, add 4, 0/5/5, load after 5, gap, lag 4"},
        {"the last page", loading, page(5, 8, {6, 8}), "replace 6-8, add 6 8 9, 0/8/9"},
        {"an overlapping page", loading, page(2, 8, {5, 8}), "replace 6-8, add 8 9, 0/8/9"},
        {"an empty page", loading, page(5, 7, {}), "replace 6-7, 0/7/7, load after 7, lag 2"},
        {"a repeated page", loading, page(2, 5, {4}), "load after 5, lag 4"},
        {"a page is skipped", loading, page(6, 8, {8}), "load after 5, lag 4"},
    });
}

BOOST_AUTO_TEST_CASE(a_load_restarts_at_the_floor_if_it_may_need_a_purged_tombstone) {
    const auto from_head = local(compacted(5, 5), {.load = {{first_epoch, 5}}});
    const auto from_floor = local(compacted(5, 5), {.load = {{first_epoch, 5, 7}}});
    const auto purged = [](offset_t through) { return upstream(compacted(9, 8, through)); };
    check_plans({
        {"the tombstone was copied", from_head, purged(5), "load after 5, lag 4"},
        {"it was not copied", from_head, purged(6), "load after 0, lag 4"},
        {"it was compacted before the load", from_floor, purged(7), "load after 5, lag 4"},
        {"it was compacted during the load", from_floor, purged(8), "load after 0, lag 4"},
        {"the old rows are replaced",
         from_head,
         upstream(compacted(8, 8, 6), {}, kept(0, 8, {2, 8})),
         "replace 1-8, add 2 8, 0/8/8, purged 6"},
    });
}

BOOST_AUTO_TEST_SUITE_END()
