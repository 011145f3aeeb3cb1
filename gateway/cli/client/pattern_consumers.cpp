#include "cli/client/pattern_consumers.hpp"

#include "base/percent_encoding.hpp"
#include "cli/client/answer.hpp"
#include "cli/client/output.hpp"
#include "cli/client/table.hpp"
#include "cli/common/target_options.hpp"

#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>

#include <stdexcept>
#include <string>

namespace streamld::app {

namespace {

void print_positions(const boost::json::array& consumers, bool is_json) {
    output out;
    table_rows rows{{"CONSUMER", "POSITION"}};
    for (const boost::json::value& each : consumers) {
        if (is_json) out.write(boost::json::serialize(each) + "\n");
        rows.push_back(
            {std::string(each.at("consumer").as_string()),
             std::string(each.at("position").as_string())}
        );
    }
    if (!is_json) out.write(in_columns(rows));
    out.flush();
}

boost::json::array list_positions(http_client::connection& gateway, const std::string& pattern) {
    constexpr std::size_t limit = 1000;
    boost::json::array consumers;
    for (std::string after;; after = consumers.back().at("consumer").as_string()) {
        http_client::request next;
        next.path =
            "/consumers" +
            query_of({{"match", pattern}, {"after", after}, {"limit", std::to_string(limit)}});
        const boost::json::array page = ask(gateway, next).at("consumers").as_array();
        consumers.insert(consumers.end(), page.begin(), page.end());
        if (page.size() < limit) return consumers;
    }
}

void delete_position(http_client::connection& gateway, http_client::request consumer) {
    consumer.method = "DELETE";
    send_write(gateway, consumer);
}

/// Only the gateway can compare positions. It tries a plain save first, because a move forwards
/// needs no admin permission.
void reset_position(
    http_client::connection& gateway,
    const http_client::request& consumer,
    const std::string& position
) {
    http_client::request save = consumer;
    save.method = "PUT";
    save.headers = {"Content-Type: application/json"};
    save.body = boost::json::serialize(boost::json::object{{"position", position}});
    if (send_write(gateway, save, {"advanced"}).at("position").as_string() == position) return;
    save.path += "&rewind=true";
    send_write(gateway, save, {"advanced"});
}

} // namespace

void run_pattern_consumers(const invocation& call) {
    http_client::connection gateway(read_target(call));
    const std::string& pattern = call.operands.front();
    if (call.operands.size() < 2)
        return print_positions(list_positions(gateway, pattern), call.has("json"));
    http_client::request consumer;
    consumer.path =
        "/consumers/" + percent_encode(call.operands[1]) + query_of({{"match", pattern}});
    if (call.has("delete")) return delete_position(gateway, consumer);
    if (call.has("reset")) reset_position(gateway, consumer, call.text("reset"));
    print_positions({ask(gateway, consumer)}, call.has("json"));
}

} // namespace streamld::app
