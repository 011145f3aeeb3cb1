// All that a client sends on one connection, through the handlers to the store and back.
#include "base/ascii.hpp"
#include "base/percent_encoding.hpp"
#include "fuzz/http2_responses.hpp"
#include "fuzz/http2_script.hpp"
#include "fuzz/local_gateway.hpp"
#include "fuzz/oracle.hpp"
#include "fuzz/second_parser.hpp"
#include "fuzz/targets.hpp"
#include "net/chunked_decoder.hpp"

namespace streamld::fuzz {

namespace {

// Inputs know only the second token.
constexpr std::string_view owner_token = "the-token-of-the-owner";
constexpr std::string_view behind_owner_token = R"( {"publish":["*"]}
guest-guest-guest {"publish":["s*"],"subscribe":["s*"],"consumers":["c"],"admin":true})";
constexpr std::string_view private_payload = "7301958426017395";

/// A gateway that is replaced now and then, since inputs close, fill and delete its streams.
class stocked_gateway {
public:
    explicit stocked_gateway(std::string tokens) : tokens_(std::move(tokens)) {
        log::set_level(log::level::error);
    }

    const local_gateway& for_next_input() {
        constexpr std::size_t inputs_max = 500;
        if (inputs_++ % inputs_max == 0) {
            gateway_.emplace(tokens_);
            publish("s", R"({"n":1})");
            publish("s", "[2]");
            publish("private", private_payload);
        }
        return *gateway_;
    }

private:
    void publish(const std::string& stream, std::string_view payload) {
        std::string request = "POST /streams/" + stream + "/events?key=k HTTP/1.0\r\n";
        request.append("Authorization: Bearer ").append(owner_token);
        request.append("\r\nContent-Length: " + std::to_string(payload.size()) + "\r\n\r\n");
        const auto answered = gateway_->answer(request.append(payload));
        require(answered.starts_with("HTTP/1.1 201"), "the owner can publish", answered);
    }

    std::string tokens_;
    std::size_t inputs_ = 0;
    std::optional<local_gateway> gateway_;
};

/// Also percent-encoded. Without memcmp(), whose arguments libFuzzer puts into its next inputs.
bool mentions(std::string_view text, std::string_view word) {
    std::string plain;
    while (!text.empty()) {
        const auto decoded =
            text[0] == '%' ? percent_decode(text.substr(0, 3), false) : std::nullopt;
        plain += decoded ? decoded->front() : text[0];
        text.remove_prefix(decoded ? 3 : 1);
    }
    return !std::ranges::search(plain, word).empty();
}

/// Such an answer rightly takes long, so that a hang could not be told from it.
bool asks_to_wait(std::string_view input) {
    return mentions(input, "wait") || mentions(input, "long-poll") ||
           mentions(input, "doctor/stream");
}

struct answer_head {
    int status = 0;
    std::optional<std::size_t> length;
    bool is_chunked = false;
    bool promises_json = false;
    bool is_compressed = false;
};

answer_head take_answer_head(std::string_view& rest) {
    require(
        rest.starts_with("HTTP/1.1 ") && contains(rest, "\r\n\r\n"), "an answer has a head", rest
    );
    answer_head head{std::stoi(std::string(rest.substr(9, 3)))};
    require(head.status != 500, "no input is an internal error", rest);
    take_part(rest, "\r\n");
    for (auto line = take_part(rest, "\r\n"); !line.empty(); line = take_part(rest, "\r\n")) {
        const bool is_text =
            std::ranges::none_of(line, [](char c) { return is_control(c) && c != '\t'; });
        require(is_text && contains(line, ": "), "a header is a name and a text", line);
        const auto name = take_part(line, ": ");
        if (name == "Content-Length") head.length = std::stoul(std::string(line));
        head.is_chunked |= name == "Transfer-Encoding";
        head.is_compressed |= name == "Content-Encoding";
        head.promises_json |= name == "Content-Type" &&
                              (line == "application/json" || line == "application/problem+json");
    }
    return head;
}

/// Returns the status of the last one, or 0.
int require_answers(std::string_view rest, bool may_lack_bodies) {
    answer_head head;
    while (!rest.empty()) {
        head = take_answer_head(rest);
        if (head.status == 100 || head.status == 204 || head.status == 304) continue;
        if (may_lack_bodies) break;
        if (std::string body; head.is_chunked)
            require(
                net::chunked_decoder().feed(rest, body, rest.size()) !=
                    net::chunked_decoder::progress::malformed,
                "a stream is in chunks"
            );
        if (!head.length) break;
        const auto body = take_bytes(rest, *head.length);
        require(body.size() == head.length, "a body has its length");
        if (head.is_compressed) continue;
        require(!head.promises_json || body.empty() || is_json(body), "a body is JSON", body);
    }
    return head.status;
}

bool is_served(std::string_view input, std::string_view answers) {
    // try_http2_session checks the responses to the HTTP/2 preface.
    if (contains(input, "PRI * HTTP/2.0") && !answers.starts_with("HTTP/")) return false;
    const int status = require_answers(answers, contains(input, "HEAD "));
    return status > 100 && status < 400;
}

} // namespace

// The gateways are thread_local so that they end before the statics that they use.

bool try_session(std::string_view input) {
    thread_local stocked_gateway open("");
    return !asks_to_wait(input) && is_served(input, open.for_next_input().answer(input));
}

bool try_guarded_session(std::string_view input) {
    thread_local stocked_gateway guarded(std::string(owner_token).append(behind_owner_token));
    if (asks_to_wait(input) || mentions(input, private_payload)) return false;
    const auto answers = guarded.for_next_input().answer(input);
    require(
        std::ranges::search(answers, private_payload).empty(),
        "nobody reads what no token covers",
        answers
    );
    return is_served(input, answers);
}

bool try_http2_session(std::string_view input) {
    thread_local stocked_gateway guarded(std::string(owner_token).append(behind_owner_token));
    if (asks_to_wait(input) || mentions(input, private_payload)) return false;
    const auto script = parse_http2_script(input);
    http2_responses responses(script);
    const auto received =
        guarded.for_next_input().answer(script.bytes, [&](std::string_view so_far) {
            responses.parse(so_far);
            return responses.is_settled();
        });
    require(responses.is_settled(), "each complete request gets a response or an error", received);
    for (const auto& [id, response] : responses.by_stream())
        require(
            std::ranges::search(response.body, private_payload).empty(),
            "no response contains an event that the token cannot read",
            response.body
        );
    return responses.is_successful();
}

} // namespace streamld::fuzz
