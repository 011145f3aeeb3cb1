#include "api/durable/append_plan.hpp"

#include "api/durable/wire.hpp"
#include "base/ascii.hpp"

#include <utility>

namespace streamld::api::durable {

namespace {

std::string mark_text(producer_mark mark) {
    return std::to_string(mark.epoch) + ' ' + std::to_string(mark.seq);
}

std::optional<producer_mark> parse_mark(std::string_view text) {
    const auto epoch = parse_offset(take_until(text, ' '));
    const auto seq = parse_offset(text);
    if (!epoch || !seq) return std::nullopt;
    return producer_mark{*epoch, *seq};
}

net::response producer_answer(int status, producer_mark mark) {
    net::response answer(status);
    answer.set("Producer-Epoch", std::to_string(mark.epoch));
    answer.set("Producer-Seq", std::to_string(mark.seq));
    return answer;
}

/// Nothing where `given` is the producer's next append.
std::optional<net::response>
refuse_producer(producer_mark given, const std::optional<producer_mark>& last) {
    if (last && given.epoch < last->epoch) {
        auto answer =
            problem(kind::forbidden, "this producer has already used a higher Producer-Epoch")
                .to_response();
        answer.set("Producer-Epoch", std::to_string(last->epoch));
        return answer;
    }
    const bool is_new_epoch = last && given.epoch > last->epoch;
    const std::int64_t expected = last && !is_new_epoch ? last->seq + 1 : 0;
    if (given.seq == expected) return std::nullopt;
    if (is_new_epoch)
        return problem(kind::invalid_request, "a new Producer-Epoch must start with Producer-Seq 0")
            .to_response();
    auto answer =
        conflict("an earlier append from this producer is missing; send it first").to_response();
    answer.set("Producer-Expected-Seq", std::to_string(expected));
    answer.set("Producer-Received-Seq", std::to_string(given.seq));
    return answer;
}

} // namespace

append_plan::append_plan(std::string stream, stream_state state) : state_(std::move(state)) {
    change_.append.stream = std::move(stream);
    change_.append.content_type = state_.type.essence;
    change_.append.expected_head = state_.bounds.head;
    change_.expected_epoch = state_.bounds.epoch;
    change_.rule = state_.renewed_rule();
}

void append_plan::add(const append_order& order) {
    if (order.denial) return judged_.push_back({order.denial->to_response(), std::nullopt});
    auto answer = judge(order);
    judged_.push_back({std::move(answer), state_.bounds});
}

net::response append_plan::judge(const append_order& order) {
    const bool has_producer = !order.producer.empty();
    const auto last = parse_mark(state_.attributes[order.producer]);
    if (last && order.mark.epoch == last->epoch && order.mark.seq <= last->seq)
        return producer_answer(204, *last);
    if (state_.bounds.is_closed) {
        if (order.append.events.empty() && !has_producer) return net::response(204);
        return problem(store::error(store::errc::stream_closed)).to_response();
    }
    if (order.has_body && order.append.content_type != state_.type.essence)
        return conflict(
                   "Content-Type must match the stream's type, which is " + state_.type.essence
        )
            .to_response();
    if (has_producer)
        if (auto refusal = refuse_producer(order.mark, last)) return std::move(*refusal);
    if (!order.seq.empty() && order.seq <= state_.attributes[seq_attribute])
        return conflict("Stream-Seq must sort after the Stream-Seq of the previous append")
            .to_response();
    if (order.verdict.violation) return order.verdict.violation->to_response();
    return accept(order);
}

net::response append_plan::accept(const append_order& order) {
    const auto& events = order.append.events;
    change_.append.events.insert(change_.append.events.end(), events.begin(), events.end());
    change_.append.closes = order.append.closes;
    state_.bounds.head += std::ssize(events);
    state_.bounds.is_closed = order.append.closes;
    if (!order.seq.empty()) note(seq_attribute, order.seq);
    if (order.producer.empty()) return net::response(204);
    note(order.producer, mark_text(order.mark));
    return producer_answer(events.empty() ? 204 : 200, order.mark);
}

void append_plan::note(const std::string& attribute, const std::string& value) {
    state_.attributes[attribute] = value;
    change_.attributes[attribute] = value;
}

bool append_plan::has_change() const noexcept {
    return !change_.append.events.empty() || change_.append.closes || change_.rule;
}

std::vector<net::response> append_plan::take_answers(store::offset_t head) {
    const store::offset_t events_of_others = head - state_.bounds.head;
    std::vector<net::response> answers;
    for (auto& [answer, bounds] : judged_) {
        if (bounds) tell_place(answer, *bounds, bounds->head + events_of_others);
        answers.push_back(std::move(answer));
    }
    return answers;
}

} // namespace streamld::api::durable
