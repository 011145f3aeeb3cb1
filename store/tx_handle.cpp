#include "store/tx_handle.hpp"

#include "store/common/owned_events.hpp"
#include "store/common/validation.hpp"

namespace streamld::store {

boost::asio::awaitable<std::vector<stream_event>>
tx_handle::read_since_tx(std::string stream, offset_t after, std::size_t limit) {
    require_stream_name(stream);
    require_offset(after);
    auto read = [this](read_request request) { return read_page_tx(std::move(request)); };
    return read_owned_events(read, std::move(stream), after, limit);
}

boost::asio::awaitable<std::vector<stream_event>>
tx_handle::read_from_consumer_tx(std::string stream, std::string consumer, std::size_t limit) {
    const offset_t saved = co_await get_offset_tx(stream, std::move(consumer));
    co_return co_await read_since_tx(std::move(stream), saved, limit);
}

} // namespace streamld::store
