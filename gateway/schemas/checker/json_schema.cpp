#include "schemas/checker/json_schema.hpp"

#include "schemas/checker/schema_reader.hpp"
#include "schemas/checker/values.hpp"
#include "store/json_text.hpp"
#include "store/schema_rule.hpp"

#include <boost/json/monotonic_resource.hpp>

#include <stdexcept>

namespace streamld::schemas {

json_schema::json_schema(std::string_view text) {
    if (text.size() > store::schema_bytes_max)
        throw std::invalid_argument("a schema is at most 256 KiB");
    if (!store::is_utf8(text)) throw std::invalid_argument("it is not UTF-8; save it as that");
    graph_ = std::make_shared<const schema_graph>(schema_reader(read_value(text)).take_graph());
}

bool json_schema::takes_anything() const noexcept {
    return graph_->nodes.front().empty();
}

std::vector<fault> json_schema::check(std::string_view json, std::int64_t& steps_left) const {
    boost::json::monotonic_resource memory;
    try {
        return walk(*graph_, steps_left).faults_of(read_value(json, &memory));
    } catch (const std::invalid_argument& unreadable) {
        return {{"", unreadable.what()}};
    }
}

} // namespace streamld::schemas
