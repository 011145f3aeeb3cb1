// /streams/{s}/schema and /schemas. Each request refreshes the schemas that it reads or
// changes, so that its response applies at this gateway.

#include "api/exchange/answers.hpp"
#include "api/exchange/conditions.hpp"
#include "api/exchange/route.hpp"
#include "api/http/problem.hpp"
#include "api/rules/rule_requests.hpp"
#include "base/json_string.hpp"
#include "base/text_file.hpp"
#include "schemas/schema_registry.hpp"

namespace streamld::api {

namespace {

constexpr std::size_t schema_page_bytes = std::size_t{1} << 20;

void append_schema(
    std::string& out, const schemas::compiled_rule& schema, const std::string& warning = {}
) {
    json_object object(out);
    object.text(scope_member(schema.rule.scope), schema.rule.scope.name)
        .text("mode", schema.rule.is_enforced ? "enforce" : "count")
        .text("source", rules::name_of(schema.from))
        .number("misfits", static_cast<std::int64_t>(schema.violations));
    if (schema.validator)
        object.raw("schema", without_byte_order_mark(schema.rule.schema));
    else
        object.text("fault", schema.compile_error);
    auto warnings = schema.validator ? schema.validator->warnings() : std::vector<std::string>();
    if (!warning.empty()) warnings.push_back(warning);
    if (!warnings.empty()) object.raw("warnings", json_array_of(warnings));
    object.close();
}

bool asks_to_enforce(const parameters& query) {
    const auto* const mode = query.find("mode");
    if (mode == nullptr || *mode == "enforce") return true;
    if (*mode == "count") return false;
    throw problem(kind::invalid_parameter, "`mode` must be enforce or count");
}

boost::asio::awaitable<void> refresh_schemas(exchange& request) {
    const read_queue::slot slot = co_await request.take_read_slot();
    co_await request.shared.schema_rules.refresh(request.engine(), request.deadline());
}

answer_t set_schema(exchange& request) {
    store::schema_rule rule;
    rule.scope = settable_scope(request);
    rule.is_enforced = asks_to_enforce(request.query);
    refuse_conditions(request.request());
    co_await read_body(request, store::schema_bytes_max);
    rule.schema = without_byte_order_mark(request.http->body());
    const schemas::compiled_rule compiled(rule, rules::source::store);
    if (!compiled.validator)
        throw problem(
            kind::invalid_payload, "the schema cannot be used: " + compiled.compile_error
        );
    const std::string warning = co_await literal_star_warning(request, rule.scope, "/schemas");
    co_await request.shared.schema_rules.set(
        request.shared.engine, std::move(rule), request.deadline()
    );

    auto response = json_answer(200);
    append_schema(response.body, compiled, warning);
    co_return response;
}

answer_t remove_schema(exchange& request) {
    const auto scope = granted_scope(request);
    refuse_conditions(request.request());
    co_await request.shared.schema_rules.remove(request.shared.engine, scope, request.deadline());
    co_return net::response(204);
}

answer_t get_schema(exchange& request) {
    co_await refresh_schemas(request);
    auto response = json_answer(200);
    if (const auto schema = request.shared.schema_rules.schema_for(request.names[0]))
        append_schema(response.body, *schema);
    else
        json_object(response.body).text("stream", request.names[0]).close();
    co_return response;
}

answer_t list_schemas(exchange& request) {
    rule_list list(request, schema_page_bytes);
    co_await refresh_schemas(request);
    for (const auto& schema : request.shared.schema_rules.all())
        if (auto* const out = list.offer(schema->rule.scope)) append_schema(*out, *schema);
    co_return list.to_response();
}

} // namespace

route_list schema_routes() {
    return {
        route("GET", "/streams/{s}/schema", right::subscribe, get_schema),
        route("PUT", "/streams/{s}/schema", right::admin, set_schema).with_query({"mode"}),
        route("DELETE", "/streams/{s}/schema", right::admin, remove_schema),
        route("GET", "/schemas", right::admin, list_schemas).with_query({"after", "limit"}),
        route("PUT", "/schemas", right::admin, set_schema).with_query({"prefix", "mode"}),
        route("DELETE", "/schemas", right::admin, remove_schema).with_query({"prefix"}),
    };
}

} // namespace streamld::api
