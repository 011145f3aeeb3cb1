// PUT /streams/{s}

#include "api/exchange/answers.hpp"
#include "api/exchange/conditions.hpp"
#include "api/exchange/handlers.hpp"
#include "api/exchange/unused_body.hpp"
#include "base/percent_encoding.hpp"
#include "retention/rule_registry.hpp"
#include "store/common/refusals.hpp"

namespace streamld::api {

answer_t create_stream(exchange& request) {
    auto condition = read_head_condition(request.request());
    const bool must_be_new = request.header("If-None-Match").has_value();
    co_await require_empty_body(request, "publish events with POST /streams/{name}/events");
    const auto expected = co_await choose_expected_head(request, std::move(condition));
    if (expected.value_or(0) > 0) {
        // A stream that does not exist has head 0, and must not be created in vain.
        const auto known = co_await request.read(&store::log_reader::info, request.names[0]);
        if (!known) throw store::another_head(0);
    }
    const auto made = co_await request.shared.engine.create(request.names[0], request.deadline());
    if (made.is_new) request.shared.retention_rules.note_change(made.info.stream);
    // Nothing has changed if the stream was there before, so it is not too late to refuse.
    const auto head = made.info.bounds.head;
    // One that was made again is empty at the old head.
    const bool fits =
        expected.value_or(head) == head || (expected == 0 && !made.info.last_event_at);
    if (!fits || (must_be_new && !made.is_new)) throw store::another_head(head);

    auto answer = stream_answer(request, made.is_new ? 201 : 200, made.info);
    if (made.is_new) answer.set("Location", "/streams/" + percent_encode(made.info.stream));
    co_return answer;
}

} // namespace streamld::api
