#include "api/streams/lagging_consumer.hpp"

#include "api/http/problem.hpp"

namespace streamld::api {

boost::asio::awaitable<std::string>
describe_lagging_consumer(exchange& request, store::offset_t through) {
    store::trim_request preview;
    preview.stream = request.names[0];
    preview.through = through;
    preview.dry_run = true;
    const auto outcome = co_await request.shared.engine.trim(preview, request.deadline());
    for (const auto& lagging : outcome.consumers_behind)
        if (request.rights.may_use_consumer(preview.stream, lagging.consumer, auth::right::admin))
            co_return "consumer " + api::quote_input(lagging.consumer) +
                " has not processed these events (its offset is " + std::to_string(lagging.offset) +
                "); wait for it, or delete the consumer";
    co_return problem(store::error(store::errc::consumers_behind)).detail();
}

} // namespace streamld::api
