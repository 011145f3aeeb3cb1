#include "config/schema_file.hpp"

#include "base/ascii.hpp"
#include "base/text_file.hpp"
#include "config/rule_text.hpp"
#include "schemas/checker/json_schema.hpp"

#include <stdexcept>

namespace streamld::app {

schemas::schema_file read_schema_file(std::string_view text) {
    schemas::schema_file file;
    file.rule.scope = parse_scope(take_until(text, '?'));
    while (!text.empty()) {
        const std::string word(take_until(text, '&'));
        if (word.starts_with("file=") && file.path.empty())
            file.path = word.substr(word.find('=') + 1);
        else if (word == "mode=count" || word == "mode=enforce")
            file.rule.is_enforced = word == "mode=enforce";
        else
            throw std::invalid_argument(
                "'" + word +
                "' is not allowed; use one file=PATH and optionally mode=count or mode=enforce"
            );
    }
    if (file.path.empty()) throw std::invalid_argument("the rule needs file=PATH after the ?");
    try {
        file.rule.schema = read_text_file(file.path);
        file.warnings = schemas::json_schema(file.rule.schema).warnings();
    } catch (const std::invalid_argument& fault) {
        throw std::invalid_argument(file.path + ": " + fault.what());
    }
    return file;
}

std::string schema_file_text(const schemas::schema_file& file) {
    return scope_text(file.rule.scope) + "?file=" + file.path +
           (file.rule.is_enforced ? "" : "&mode=count");
}

} // namespace streamld::app
