#include "store/capture/streams.hpp"

#include "store/capture/columns.hpp"

namespace streamld::store {

namespace {

// The characters that a grant allows before a placeholder.
constexpr std::string_view template_separators = R"( !"#&'()+,-./:;<=>?@[\]^_`|~)";

const capture_status* find_installed(const capture_plan& plan, const capture_list& captures) {
    const capture_status* capture = captures.find(plan.stream);
    return capture != nullptr && capture->stream == plan.stream ? capture : nullptr;
}

} // namespace

std::string
find_tenant_column(const capture_plan& plan, const capture_list& captures, bool is_remembered) {
    const std::string& name = plan.stream;
    const auto open = name.find_first_of("{}");
    const capture_status* installed = find_installed(plan, captures);
    // An earlier release took braces literally, and a table can have them in its name.
    const bool is_literal =
        installed != nullptr ? !installed->streams.is_prefix : name == plan.table.plain_name;
    if (open == std::string::npos || is_literal) return {};

    // A template has no suffix, because a retention rule selects streams only by prefix.
    const bool is_template = open > 0 && name[open] == '{' && name.back() == '}' &&
                             name.find_first_of("{}", open + 1) == name.size() - 1 &&
                             template_separators.find(name[open - 1]) != std::string_view::npos;
    if (!is_template && is_remembered) return {};
    if (!is_template)
        refuse_capture(
            "the template '" + name +
            "' is not valid; write a prefix that ends in punctuation, followed by one {column} and "
            "nothing else, as in 'orders.{tenant_id}'"
        );
    return require_column(
        plan.table,
        name.substr(open + 1, name.size() - open - 2),
        installed != nullptr
            ? "end this capture with --remove, and start another whose template names one of"
            : "the template must name one of"
    );
}

void require_free_streams(
    const capture_plan& plan, const capture_list& captures, const target_stream& target
) {
    if (find_installed(plan, captures) != nullptr) return;
    const stream_range streams = plan.streams();
    for (const capture_status& other : captures)
        if (streams.contains(other.streams.low) || other.streams.contains(streams.low))
            refuse_capture(
                "'" + plan.stream + "' overlaps the capture of the table " + other.table + " in '" +
                other.stream +
                "'; choose another name with --stream, or end that capture with --remove"
            );
    if (streams.is_prefix && target.exists && !target.keeps_latest)
        refuse_capture(
            "the prefix '" + streams.low +
            "' already has streams, whose events the capture would replace; choose another prefix, "
            "delete these streams, or confirm the prefix by giving it a retention rule with "
            "keepLatest"
        );
}

} // namespace streamld::store
