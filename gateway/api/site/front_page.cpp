// GET /problems/{slug}, and GET / of a gateway that was built without its dashboard: for people.

#include "api/exchange/handlers.hpp"
#include "api/http/problem.hpp"
#include "api/site/site.hpp"

namespace streamld::api {

namespace {

// `@` stands for this server's URL.
constexpr std::string_view page_text = R"(<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>streamld</title>
<style>
  body { font: 1rem/1.5 system-ui, sans-serif; margin: 3rem auto; max-width: 48rem; padding: 0 1rem }
  pre { background: #8881; padding: 1rem; overflow-x: auto }
  @media (prefers-color-scheme: dark) { body { background: #111; color: #ddd } a { color: #8bf } }
</style>
<h1>streamld</h1>
<p>A durable event gateway. Publish events to a stream, read its history, and subscribe to new events.</p>
<h2>Try it</h2>
<pre>
# subscribe to the stream "orders"; leave it running
curl -N '@/streams/orders/events' -H 'Accept: text/event-stream'

# publish an event, from another terminal
curl '@/streams/orders/events' --json '{"id": 1}'

# read from the beginning
curl '@/streams/orders/events'

# list all streams
curl '@/streams'
</pre>
<h2>Paths</h2>
<ul>
  <li><code>/streams</code>, <code>/streams/{stream}</code>, <code>/streams/{stream}/events</code>,
    <code>/streams/{stream}/events/{number}</code>, <code>/streams/{stream}/consumers/{consumer}</code></li>
  <li><code>/events?stream=a&amp;stream=b</code>: SSE for several streams</li>
  <li><code>/replication</code>: WebSocket</li>
  <li><a href="/openapi.json">/openapi.json</a>, <a href="/asyncapi.json">/asyncapi.json</a>: API descriptions, for generating clients</li>
  <li><a href="/healthz">/healthz</a>, <a href="/readyz">/readyz</a>, <a href="/metrics">/metrics</a></li>
  <li><a href="/streamld/context.jsonld">/streamld/context.jsonld</a>,
    <a href="/streamld/model/envelope.ttl">/streamld/model/envelope.ttl</a></li>
</ul>
</html>
)";

std::string escape_html(std::string_view text) {
    std::string escaped;
    for (const char c : text) {
        switch (c) {
        case '&':
            escaped += "&amp;";
            break;
        case '<':
            escaped += "&lt;";
            break;
        case '>':
            escaped += "&gt;";
            break;
        case '\'':
            escaped += "&#39;";
            break;
        case '"':
            escaped += "&quot;";
            break;
        default:
            escaped += c;
        }
    }
    return escaped;
}

} // namespace

net::response plain_front_page(std::string_view host_url) {
    const auto url = escape_html(host_url);
    net::response answer;
    answer.set("Content-Type", "text/html; charset=utf-8");
    answer.set("Cache-Control", "no-cache");
    answer.set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'");
    std::string_view rest = page_text;
    for (auto mark = rest.find("@/"); mark != std::string_view::npos; mark = rest.find("@/")) {
        answer.body.append(rest.substr(0, mark)).append(url);
        rest.remove_prefix(mark + 1);
    }
    answer.body.append(rest);
    return answer;
}

answer_t explain_problem(exchange& request) {
    const auto* page = find_problem_page(request.names[0]);
    if (page == nullptr) throw problem(kind::unknown_path, "there is no error type with this name");
    net::response answer;
    answer.set("Content-Type", "text/plain; charset=utf-8");
    answer.set("Cache-Control", "public, max-age=3600");
    answer.body.append(page->title)
        .append(" (")
        .append(std::to_string(page->status))
        .append(")\n\n");
    answer.body.append(page->explanation).append("\n\n");
    answer.body.append("Retry: ").append(page->repeat).append(".\n");
    co_return answer;
}

} // namespace streamld::api
