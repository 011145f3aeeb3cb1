// POST: appends to a stream, closes it, or both.

#include "api/durable/appending.hpp"
#include "api/durable/handlers.hpp"
#include "api/http/headers.hpp"

#include <utility>

namespace streamld::api::durable {

namespace {

/// Empty where there is no such header.
std::string read_label(const net::request& head, std::string_view name) {
    const auto text = single_header(head, name);
    if (text && !store::is_valid_key(*text))
        throw problem(
            kind::invalid_request, std::string(name) + " must be 1 to 512 bytes of UTF-8"
        );
    return std::string(text.value_or(""));
}

void read_producer(const net::request& head, append_order& order) {
    const auto id = read_label(head, "Producer-Id");
    const auto epoch_text = single_header(head, "Producer-Epoch");
    const auto seq_text = single_header(head, "Producer-Seq");
    if (id.empty() && !epoch_text && !seq_text) return;
    const auto epoch = parse_offset(epoch_text.value_or(""));
    const auto seq = parse_offset(seq_text.value_or(""));
    if (id.empty() || !epoch || !seq)
        throw problem(
            kind::invalid_request,
            "Producer-Id, Producer-Epoch and Producer-Seq must be sent together, and the last two "
            "must be numbers from 0 to 2^53-1"
        );
    order.producer = producer_attribute_prefix + id;
    order.mark = {*epoch, *seq};
}

} // namespace

answer_t post_append(exchange& request) {
    append_order order;
    order.seq = read_label(request.request(), "Stream-Seq");
    read_producer(request.request(), order);
    const auto type = content_type_of(request.header("Content-Type").value_or(""));
    auto body = co_await receive_body(request, type);
    // The protocol ignores the content type of an empty body, even a malformed one.
    order.has_body = !body.empty();
    if (order.has_body && !read_content_type(request.request()))
        throw problem(
            kind::invalid_request,
            "the Content-Type header is missing; send the stream's content type"
        );
    order.append = make_append(request, type, std::move(body));
    if (order.append.events.empty() && !order.append.closes)
        throw problem(kind::invalid_payload, "the body contains nothing to append");

    order.rights = request.rights;
    write_admission admission(request);
    admission.accept();
    admission.validate(order.append, {}, order.verdict); // The group's shard then need not.
    co_return co_await submit_append(request, std::move(order));
}

} // namespace streamld::api::durable
