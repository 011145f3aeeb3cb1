#include "cli/store/command.hpp"

#include <algorithm>
#include <utility>

namespace streamld::app {

namespace {

/// An argument such as "-f" is more likely a mistaken option than a file name.
void reject_leading_dash(const std::string& name) {
    if (name.starts_with('-'))
        throw usage_error(
            "'" + name + "' is not an option; for a file with that name, write ./" + name
        );
}

void check_store_arguments(const invocation& call) {
    std::ranges::for_each(call.operands, reject_leading_dash);
    reject_leading_dash(call.text("store"));
    if (call.text("store").empty())
        throw usage_error("the store is missing; give sqlite:PATH or postgres://USER@HOST/DB");
    if (call.operands.size() < call.definition.operands_min)
        throw usage_error(std::string(call.definition.missing_operand_error));
    if (call.operands.size() > call.definition.operands_max)
        throw usage_error("'" + call.operands.back() + "' is an unexpected argument");
}

} // namespace

command with_store(command definition) {
    definition.options.insert(definition.options.begin(), "store");
    definition.run = [run = std::move(definition.run)](invocation call) {
        if (!call.has("store") && !call.operands.empty()) {
            call.values["store"] = {call.operands.front()};
            call.operands.erase(call.operands.begin());
        }
        check_store_arguments(call);
        return run(call);
    };
    return definition;
}

} // namespace streamld::app
