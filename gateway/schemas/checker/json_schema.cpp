#include "schemas/checker/json_schema.hpp"

#include "schemas/checker/json_parser.hpp"
#include "schemas/checker/schema_compiler.hpp"
#include "store/common/json_text.hpp"
#include "store/schema_rule.hpp"

#include <boost/json/monotonic_resource.hpp>

#include <stdexcept>

namespace streamld::schemas {

json_schema::json_schema(std::string_view text) {
    if (text.size() > store::schema_bytes_max)
        throw std::invalid_argument("the schema exceeds the limit of 256 KiB");
    if (!store::is_utf8(text))
        throw std::invalid_argument("the schema is not valid UTF-8; save it as UTF-8");
    compiled_ = std::make_shared<const compiled_schema>(schema_compiler::compile(parse_json(text)));
}

bool json_schema::takes_anything() const noexcept {
    return compiled_->subschemas.front().keywords.empty();
}

const std::vector<std::string>& json_schema::warnings() const noexcept {
    return compiled_->warnings;
}

std::vector<fault> json_schema::check(std::string_view payload, std::int64_t& steps_left) const {
    boost::json::monotonic_resource memory;
    try {
        return evaluator(*compiled_, steps_left).validate(parse_json(payload, &memory));
    } catch (const std::invalid_argument& unreadable) {
        return {{"", unreadable.what()}};
    }
}

} // namespace streamld::schemas
