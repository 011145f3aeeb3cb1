#pragma once
// All who change the store: clients of the gateway's publisher, other programs, retention and the
// operator. A function that returns false found nothing to do.

#include "simulation/world/fake_engine.hpp"
#include "simulation/world/gateway.hpp"

namespace streamld::simulation {

class writers {
public:
    writers(trace& seen, ledger& truth, notices& news, const fake_engine& log) noexcept
        : trace_(seen), ledger_(truth), notices_(news), engine_(log) {}

    bool publish(gateway& through, const std::string& stream, choices how, bool closes = false);
    bool commit_elsewhere(const std::string& stream, choices how, bool closes = false);
    bool close(gateway& through, const std::string& stream, choices how);
    bool create(const std::string& stream);
    bool trim(const std::string& stream, choices how);
    bool expire(const std::string& stream);
    void restore();

    void check_at_rest() const;

private:
    store::append_request make_request(const std::string& stream, unsigned events, choices& how);
    boost::asio::awaitable<void>
    await_answer(const gateway& through, publisher& door, store::append_request request);

    trace& trace_;
    ledger& ledger_;
    notices& notices_;
    const fake_engine& engine_;
    std::size_t payloads_ = 0;
    std::size_t unanswered_ = 0;
};

} // namespace streamld::simulation
