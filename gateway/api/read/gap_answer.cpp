#include "api/read/gap_answer.hpp"

#include "api/exchange/answers.hpp"

namespace streamld::api {

net::response gap_response(const read_signal& gap, bool is_jsonld) {
    net::response response{409};
    response.problem = "gap";
    response.log_reason = signal_json(gap, false);
    response.set("Content-Type", is_jsonld ? "application/ld+json" : "application/json");
    response.set("Cache-Control", "no-store");
    response.body = signal_json(gap, is_jsonld);
    return response;
}

void add_notice(exchange& request, net::response& answer, const read_notice& notice) {
    if (!notice.empty()) set_exposed(request, answer, "StreamLD-Incomplete", notice.join(", "));
    if (notice.search) set_exposed(request, answer, "StreamLD-Search", notice.search->text());
}

} // namespace streamld::api
