#include "net/body_reader.hpp"

namespace streamld::net {

constexpr std::size_t packet_bytes = 1400;

[[gnu::flatten]] bool body_reader::take_arrived(std::size_t bytes_max) {
    if (is_complete_) return true;
    const auto bytes = head_.has_body ? head_.content_length : 0;
    if (!bytes || *bytes > std::min(bytes_max, input_.size())) return false;
    text = std::string(input_.data(), static_cast<std::size_t>(*bytes));
    input_.erase(0, text.size());
    is_complete_ = true;
    return true;
}

boost::asio::awaitable<body_state> body_reader::read(std::size_t bytes_max) {
    send_continue();
    deadline_ = wire::clock::now() + body_timeouts_max * link_.context.limits.body_timeout;
    const auto length = head_.content_length;
    auto reading = length ? read_sized(*length) : read_chunked(bytes_max);
    const auto outcome = co_await std::move(reading);
    link_.clear_deadline();
    is_complete_ = outcome == body_state::ready;
    if (!is_complete_) free_text(text);
    co_return outcome;
}

void body_reader::send_continue() {
    if (!head_.expects_continue || !input_.empty()) return;
    link_.out.push(piece{nullptr, "HTTP/1.1 100 Continue\r\n\r\n"});
    link_.out.flush();
}

boost::asio::awaitable<body_part>
body_reader::read_part(std::string& into, std::chrono::milliseconds wait) {
    if (!head_.has_body) co_return body_part::last;
    if (!parts_) {
        parts_ = partial_body{head_.content_length.value_or(0), {}};
        send_continue();
    }
    if (input_.empty()) {
        const std::size_t arrived = owner_.memory().budget() != nullptr ? link_.available() : 0;
        if (owner_.memory().counts(arrived)) {
            memory_demand demand = owner_.part_demand(arrived);
            demand.kept = wire::kept_input(arrived < scratch::bytes ? arrived : SIZE_MAX);
            const bool has_memory = co_await owner_.hold_memory(demand);
            if (!has_memory) co_return owner_.part_without_memory();
        }
        link_.set_deadline_in(wait);
        const auto outcome =
            co_await link_.receive(input_, link_.read_size(scratch::bytes, arrived));
        link_.clear_deadline();
        if (outcome == wire::received::left || link_.out.is_closed()) co_return body_part::broken;
    }
    const body_part state = take_part(into);
    is_complete_ = state == body_part::last;
    free_empty_input();
    co_return state;
}

body_part body_reader::take_part(std::string& into) {
    partial_body& parts = *parts_;
    if (head_.content_length) {
        const std::size_t bytes = std::min<std::uint64_t>(parts.bytes_left, input_.size());
        into.append(input_, 0, bytes);
        input_.erase(0, bytes);
        parts.bytes_left -= bytes;
        return parts.bytes_left == 0 ? body_part::last : body_part::more;
    }
    std::string_view rest = input_;
    const auto progress = parts.decoder.feed(rest, into, into.max_size());
    input_.erase(0, input_.size() - rest.size());
    if (progress == chunked_decoder::progress::need_more) return body_part::more;
    return progress == chunked_decoder::progress::done ? body_part::last : body_part::broken;
}

/// The budget does not count this buffer, so it must not stay large.
void body_reader::free_empty_input() {
    if (input_.empty() && owner_.memory().counts(input_.capacity())) free_text(input_);
}

/// Returns `ready` if more has arrived. The budget counts the bytes while the kernel still has
/// them.
boost::asio::awaitable<body_state> body_reader::receive(std::string& into, std::size_t bytes_max) {
    const std::size_t size = text.size();
    const std::size_t arrived =
        owner_.memory().budget() != nullptr ? std::min(link_.available(), bytes_max) : 0;
    if (owner_.memory().counts(size + arrived)) {
        memory_demand demand = owner_.body_demand(size + arrived);
        demand.kept = wire::kept_input(head_.content_length ? bytes_max : SIZE_MAX);
        const auto paused_at = wire::clock::now();
        const bool has_memory = co_await owner_.hold_memory(demand);
        if (!has_memory) co_return body_state::no_memory;
        deadline_ += wire::clock::now() - paused_at;
        // This avoids copies, and the pages take no memory until they are written.
        if (size >= small_bytes_max) text.reserve(head_.content_length.value_or(0));
    }
    const auto now = wire::clock::now();
    if (now >= deadline_) co_return body_state::timed_out;
    // Bytes that were found at the end of the last wait may have arrived long before.
    const auto heard_at = link_.has_timed_out() ? now - link_.silence() : now;
    link_.set_deadline(std::min(heard_at + link_.context.limits.body_timeout, deadline_));
    const auto outcome = co_await link_.receive(into, link_.read_size(bytes_max, arrived));
    if (outcome == wire::received::timed_out) co_return body_state::timed_out;
    co_return outcome == wire::received::left ? body_state::cut : body_state::ready;
}

boost::asio::awaitable<body_state> body_reader::read_sized(std::size_t bytes) {
    const auto buffered = std::min(bytes, input_.size());
    text.assign(input_, 0, buffered);
    input_.erase(0, buffered);
    auto outcome = body_state::ready;
    // A body that fits into one packet usually arrives whole, and needs no low-water mark.
    bool is_in_pieces = bytes - text.size() > packet_bytes;
    while (text.size() < bytes && outcome == body_state::ready) {
        const std::size_t missing = bytes - text.size();
        if (is_in_pieces) link_.wait_for(link_.read_size(missing, 0));
        outcome = co_await receive(text, missing);
        is_in_pieces |= text.size() < bytes;
    }
    if (is_in_pieces) link_.wait_for(1);
    co_return outcome;
}

boost::asio::awaitable<body_state> body_reader::read_chunked(std::size_t bytes_max) {
    chunked_decoder decoder;
    for (;;) {
        std::string_view rest = input_;
        const std::size_t capacity = text.capacity();
        const auto progress = decoder.feed(rest, text, bytes_max);
        owner_.trim_if_grown(text, capacity);
        input_.erase(0, input_.size() - rest.size());
        free_empty_input();
        if (progress == chunked_decoder::progress::done) co_return body_state::ready;
        if (progress == chunked_decoder::progress::malformed) co_return body_state::malformed;
        if (progress == chunked_decoder::progress::too_large) co_return body_state::too_large;
        const auto outcome = co_await receive(input_, scratch::bytes);
        if (outcome != body_state::ready) co_return outcome;
    }
}

} // namespace streamld::net
