#pragma once
// The base of engines that tests put under a hub: it refuses what no hub asks for.

#include "store/engine.hpp"

#include <stdexcept>

namespace streamld::tests {

class partial_engine : public store::engine {
protected:
    template <class Value>
    using awaitable = boost::asio::awaitable<Value>;
    using deadline_t = store::deadline_t;

public:
    awaitable<store::append_outcome> append(store::append_request, deadline_t) override {
        refuse();
    }

    awaitable<store::found_moments>
    find_moments(std::string, std::vector<std::int64_t>, deadline_t) override {
        refuse();
    }

    awaitable<std::vector<store::stream_info>>
    streams(std::string, std::string, std::size_t, deadline_t) override {
        refuse();
    }

    awaitable<created> create(std::string, deadline_t) override { refuse(); }

    awaitable<store::trim_outcome> trim(store::trim_request, deadline_t) override { refuse(); }

    awaitable<store::save_outcome>
    save_offset(std::string, std::string, store::offset_t, deadline_t, std::string) override {
        refuse();
    }

    awaitable<void> rewind_consumer(std::string, store::consumer_offset, deadline_t) override {
        refuse();
    }

    awaitable<store::offset_t> get_offset(std::string, std::string, deadline_t) override {
        refuse();
    }

    awaitable<std::vector<store::consumer_offset>> consumers(std::string, deadline_t) override {
        refuse();
    }

    awaitable<void> forget_consumer(std::string, std::string, deadline_t) override { refuse(); }

    awaitable<void>
    transaction(std::function<awaitable<void>(store::tx_handle&)>, deadline_t) override {
        refuse();
    }

    awaitable<void> probe(deadline_t) override { co_return; }

    [[nodiscard]] store::engine_figures figures() const noexcept override { return {}; }

    awaitable<void> close() override { co_return; }

private:
    [[noreturn]] static void refuse() { throw std::logic_error("this engine does not do that"); }
};

} // namespace streamld::tests
