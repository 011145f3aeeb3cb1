#include "store/postgres/append/event_columns.hpp"

#include "store/common/attributed.hpp"
#include "store/common/json_text.hpp"

#include <utility>

namespace streamld::store::postgres {

void content_columns::add(std::string_view content_type, std::string_view payload) {
    const bool is_json = is_json_type(content_type);
    published_content content = as_published(content_type, payload);
    if (!content.attributes.empty()) {
        const wrapped_content wrapped = wrap(content, is_json);
        const bool is_text =
            is_utf8(content.attributes) && content.attributes.find('\0') == std::string_view::npos;
        if (!is_text || wrapped.content_type != content_type || wrapped.payload != payload)
            content = {content_type, payload};
    }
    content_types.add(null_if(content.content_type, default_content_type));
    payloads.add(content.payload);
    attributes.add(null_if(content.attributes, ""));
    content.attributes.empty() ? json_wrappers.add_null() : json_wrappers.add(is_json);
}

void content_columns::move_to(query& statement) {
    statement.bind(
        std::move(content_types),
        std::move(payloads),
        std::move(attributes),
        std::move(json_wrappers)
    );
}

} // namespace streamld::store::postgres
