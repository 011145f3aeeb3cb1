#include "api/read/gap_answer.hpp"

namespace streamld::api {

net::response gap_response(const read_signal& gap, bool is_jsonld) {
    net::response response{409};
    response.problem = "gap";
    response.set("Content-Type", is_jsonld ? "application/ld+json" : "application/json");
    response.set("Cache-Control", "no-store");
    response.body = signal_json(gap, is_jsonld);
    return response;
}

} // namespace streamld::api
