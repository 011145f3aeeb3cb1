#pragma once
// The ledger as a storage engine, as far as the hub and the publisher use one. When a call does its
// work and when it returns is up to store_calls.

#include "simulation/world/ledger.hpp"
#include "simulation/world/notices.hpp"
#include "simulation/world/store_calls.hpp"
#include "store/backend/log_reader.hpp"
#include "store/backend/log_writer.hpp"
#include "support/gateway/partial_reader.hpp"

namespace streamld::simulation {

class fake_engine final : public tests::partial_reader, public store::log_appender {
public:
    fake_engine(trace& seen, ledger& truth, notices& news, store_calls& calls) noexcept
        : trace_(seen), ledger_(truth), notices_(news), calls_(calls) {}

    /// The number that append() has given to the publish that begins with this payload, or 0.
    [[nodiscard]] offset_t number_of(const std::string& payload) const;

    boost::asio::awaitable<store::append_outcome>
    append(store::append_request request, store::deadline_t deadline) override;

    boost::asio::awaitable<store::stream_info>
    amend(store::amend_request /*request*/, store::deadline_t /*deadline*/) override {
        refuse();
    }

    boost::asio::awaitable<store::event_page>
    read(store::read_request request, store::deadline_t deadline) override;
    boost::asio::awaitable<std::optional<store::stream_info>>
    info(std::string stream, store::deadline_t deadline) override;
    /// For the starts `live` and `oldest`.
    boost::asio::awaitable<store::position> locate(
        std::string stream, store::start_point start, std::string key, store::deadline_t deadline
    ) override;
    boost::asio::awaitable<store::latest_offsets>
    find_latest(store::latest_request request, store::deadline_t deadline) override;
    boost::asio::awaitable<store::journal_page>
    read_journal(store::journal_request request, store::deadline_t deadline) override;
    boost::asio::awaitable<std::vector<store::stream_info>> streams(
        std::string prefix, std::string after, std::size_t limit, store::deadline_t deadline
    ) override;
    boost::asio::awaitable<std::vector<offset_t>>
    deleted_heads(std::vector<std::string> names, store::deadline_t deadline) override;

private:
    store::append_outcome commit(const store::append_request& request);

    trace& trace_;
    ledger& ledger_;
    notices& notices_;
    store_calls& calls_;
    std::map<std::string, offset_t> numbers_;
};

} // namespace streamld::simulation
