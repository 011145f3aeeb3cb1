#include "api/read/saved_offsets.hpp"

#include "api/http/problem.hpp"
#include "api/read/subscribe_request.hpp"
#include "base/text_file.hpp"
#include "encoding/json_members.hpp"
#include "store/common/json_text.hpp"
#include "store/common/validation.hpp"

#include <utility>

namespace streamld::api {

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
    try {
        co_return co_await shard.shared.engine.save_offset(
            stream, consumer, wanted.offset, deadline, wanted.epoch
        );
    } catch (const store::error& failure) {
        if (failure.which() != store::errc::precondition) throw;
    }
    store::stream_bounds bounds = co_await shard.writer_reads.bounds(stream);
    shard.counters.gap_told(gap_reason::epoch);
    co_return stream_gap(std::move(stream), store::verdict::foreign, std::move(bounds));
}

} // namespace streamld::api
