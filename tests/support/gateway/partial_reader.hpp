#pragma once
// The base of the readers that tests put under a hub. It derives the batch operations from the
// single ones, and refuses the searches that a test has not implemented.

#include "store/backend/log_reader.hpp"
#include "store/errors.hpp"

#include <algorithm>

namespace streamld::tests {

class partial_reader : public store::log_reader {
protected:
    template <class Value>
    using awaitable = boost::asio::awaitable<Value>;
    using deadline_t = store::deadline_t;

public:
    log_reader& with_priority(store::read_priority /*priority*/) noexcept override { return *this; }

    awaitable<std::vector<store::event_page>> read_many(
        std::vector<store::read_request> requests, std::size_t bytes_max, deadline_t deadline
    ) override {
        std::vector<store::event_page> pages;
        std::size_t bytes = 0;
        for (store::read_request& request : requests) {
            store::event_page page = co_await read(std::move(request), deadline);
            for (const store::event_view& event : page.events)
                bytes += event.payload.size();
            pages.push_back(std::move(page));
            if (bytes >= bytes_max) break;
        }
        co_return pages;
    }

    awaitable<std::vector<store::stream_info>>
    named_streams(std::vector<std::string> names, deadline_t deadline) override {
        std::ranges::sort(names);
        names.erase(std::ranges::unique(names).begin(), names.end());
        std::vector<store::stream_info> found;
        for (const std::string& name : names) {
            std::optional<store::stream_info> one = co_await info(name, deadline);
            if (one) found.push_back(std::move(*one));
        }
        co_return found;
    }

    awaitable<std::vector<store::offset_t>>
    deleted_heads(std::vector<std::string> names, deadline_t /*deadline*/) override {
        co_return std::vector<store::offset_t>(names.size());
    }

    awaitable<bool> lacks_captured_rows(std::string /*capture*/, deadline_t /*deadline*/) override {
        co_return true;
    }

    awaitable<std::vector<store::stream_info>> streams(
        std::string /*prefix*/,
        std::string /*after*/,
        std::size_t /*limit*/,
        deadline_t /*deadline*/
    ) override {
        refuse();
    }

    awaitable<store::size_lists>
    read_sizes(std::vector<store::size_request> /*ranges*/, deadline_t /*deadline*/) override {
        refuse();
    }

    awaitable<store::journal_page>
    read_journal(store::journal_request /*request*/, deadline_t /*deadline*/) override {
        refuse();
    }

    awaitable<std::vector<store::found_moments>> find_moments(
        std::vector<std::string> /*streams*/,
        std::vector<std::int64_t> /*moments*/,
        deadline_t /*deadline*/
    ) override {
        refuse();
    }

    awaitable<store::latest_offsets>
    find_latest(store::latest_request /*request*/, deadline_t /*deadline*/) override {
        refuse();
    }

    awaitable<store::described_stream> describe(
        std::string /*stream*/, std::vector<std::string> /*attributes*/, deadline_t /*deadline*/
    ) override {
        refuse();
    }

protected:
    [[noreturn]] static void refuse() {
        throw store::error(store::errc::unavailable, "the test's store cannot do that");
    }
};

} // namespace streamld::tests
