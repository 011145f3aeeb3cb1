// Third-party engines implement the interface of the first release. Every later addition to it must
// have a default implementation, or they stop compiling.

#include "store/engine.hpp"

#include <boost/test/unit_test.hpp>

#include <type_traits>

namespace store = streamld::store;
using boost::asio::awaitable;
using std::string;
using store::deadline_t;
using store::offset_t;

struct first_release_engine : store::engine {
    awaitable<store::append_outcome> append(store::append_request, deadline_t) override;
    awaitable<store::event_page> read(store::read_request, deadline_t) override;
    awaitable<std::optional<store::stream_info>> info(string, deadline_t) override;
    awaitable<store::position> locate(string, store::start_point, string, deadline_t) override;
    awaitable<std::vector<store::stream_info>>
        streams(string, string, std::size_t, deadline_t) override;
    awaitable<created> create(string, deadline_t) override;
    awaitable<store::trim_outcome> trim(store::trim_request, deadline_t) override;
    awaitable<store::save_outcome> save_offset(string, string, offset_t, deadline_t) override;
    awaitable<offset_t> get_offset(string, string, deadline_t) override;
    awaitable<std::vector<store::consumer_offset>> consumers(string, deadline_t) override;
    awaitable<void> forget_consumer(string, string, deadline_t) override;
    awaitable<void>
        transaction(std::function<awaitable<void>(store::tx_handle&)>, deadline_t) override;
    awaitable<void> probe(deadline_t) override;
    [[nodiscard]] store::engine_figures figures() const noexcept override;
    awaitable<void> close() override;
};

struct first_release_observer : store::store_observer {
    void committed(std::span<const committed_append>) noexcept override {}

    void grown(std::vector<grown_stream>) noexcept override {}

    void look_at_all() noexcept override {}

    void trouble(boost::system::error_code, std::string_view) noexcept override {}
};

BOOST_AUTO_TEST_SUITE(store_minimal_engine)

BOOST_AUTO_TEST_CASE(the_methods_of_the_first_release_are_sufficient) {
    BOOST_TEST(!std::is_abstract_v<first_release_engine>);
    BOOST_TEST(!std::is_abstract_v<first_release_observer>);
}

BOOST_AUTO_TEST_SUITE_END()
