#include "api/read/saved_offsets.hpp"

#include "api/http/problem.hpp"
#include "api/read/subscribe_request.hpp"
#include "base/text_file.hpp"
#include "encoding/json_members.hpp"
#include "store/common/copy_marks.hpp"
#include "store/common/json_text.hpp"
#include "store/common/validation.hpp"

#include <utility>

namespace streamld::api {

namespace {

/// A mirror's copy can adopt a new epoch and keep its events. Its subscribers continue without
/// learning that epoch, so they label the later events with the previous one too. Returns the
/// current epoch in that case, and otherwise an empty string.
boost::asio::awaitable<std::string> adopted_epoch(
    shard_services& shard, std::string stream, std::string previous, store::deadline_t deadline
) {
    if (!shard.hub.limits().mirrored.has(stream)) co_return std::string();
    const std::vector<std::string> names{
        store::mirrored_attribute, store::previous_epoch_attribute};
    const auto copy =
        co_await shard.writer_reads.run(deadline, &store::log_reader::describe, stream, names);
    const bool is_adopted =
        copy.attributes.size() == names.size() &&
        store::is_shared_history(copy.attributes.at(store::previous_epoch_attribute), previous, 0);
    co_return is_adopted ? copy.info.bounds.epoch : std::string();
}

} // namespace

offset_to_save read_offset_body(std::string_view body) {
    body = without_byte_order_mark(body);
    const auto check = store::check_json(body, store::json_depth_max);
    if (!check || !check.is_object)
        throw problem(kind::invalid_payload, "the body must be {\"offset\":<number>}");
    constexpr auto form = "the body must have the field `offset`, and no other field than `epoch`";
    const auto members = read_members(body);
    if (!members) throw problem(kind::invalid_payload, form);
    std::optional<std::string_view> number;
    std::string epoch;
    for (const json_member& member : *members) {
        if (member.name == "offset")
            number = member.raw;
        else if (member.name == "epoch")
            epoch = read_epoch(string_value(member.raw).value_or(""));
        else
            throw problem(kind::invalid_payload, form);
    }
    if (!number) throw problem(kind::invalid_payload, form);
    const auto offset = parse_offset(*number);
    if (!offset)
        throw problem(
            kind::invalid_cursor, "`offset` must be an integer from 0 to 9007199254740991"
        );
    return {*offset, std::move(epoch)};
}

boost::asio::awaitable<offset_outcome> save_offset(
    shard_services& shard, std::string stream, std::string consumer, offset_to_save wanted
) {
    store::require_consumer_name(consumer);
    const auto deadline = std::chrono::steady_clock::now() + shard.settings.store_timeout;
    // A record names an earlier epoch, so each repetition needs another adoption.
    do {
        try {
            co_return co_await shard.shared.engine.save_offset(
                stream, consumer, wanted.offset, deadline, wanted.epoch
            );
        } catch (const store::error& failure) {
            if (failure.which() != store::errc::precondition) throw;
        }
        wanted.epoch = co_await adopted_epoch(shard, stream, wanted.epoch, deadline);
    } while (!wanted.epoch.empty());
    store::stream_bounds bounds = co_await shard.writer_reads.bounds(stream);
    shard.counters.gap_told(gap_reason::epoch);
    co_return stream_gap(std::move(stream), store::verdict::foreign, std::move(bounds));
}

} // namespace streamld::api
