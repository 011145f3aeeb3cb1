// The table of targets. A target gives bytes to a parser and judges what comes of them. It aborts
// at a wrong result, and catches only the exceptions that the parser's header names. Main thread.
#pragma once

#include <string_view>

namespace streamld::fuzz {

// Each returns whether the product took the input.
bool try_http_head(std::string_view input);
bool try_chunked_body(std::string_view input);
bool try_websocket_frames(std::string_view input);
bool try_websocket_handshake(std::string_view input);
bool try_event_stream(std::string_view input);
bool try_names(std::string_view input);
bool try_name_patterns(std::string_view input);
bool try_cursors(std::string_view input);
bool try_moments(std::string_view input);
bool try_encodings(std::string_view input);
bool try_json_text(std::string_view input);
bool try_json_members(std::string_view input);
bool try_json_schema(std::string_view input);
bool try_query(std::string_view input);
bool try_websocket_message(std::string_view input);
bool try_ndjson(std::string_view input);
bool try_streaming_publish(std::string_view input);
bool try_cloud_events(std::string_view input);
bool try_frames(std::string_view input);
bool try_mirror_messages(std::string_view input);
bool try_tokens(std::string_view input);
bool try_key_files(std::string_view input);
bool try_grant_templates(std::string_view input);
bool try_provider_responses(std::string_view input);
bool try_rules(std::string_view input);
bool try_settings(std::string_view input);
bool try_export_lines(std::string_view input);
bool try_import(std::string_view input);
bool try_session(std::string_view input);
bool try_guarded_session(std::string_view input);
bool try_http2_session(std::string_view input);

struct target {
    std::string_view name;
    bool (*try_input)(std::string_view);
};

inline constexpr target targets[] = {
    {"http_head", try_http_head},
    {"chunked_body", try_chunked_body},
    {"websocket_frames", try_websocket_frames},
    {"websocket_handshake", try_websocket_handshake},
    {"event_stream", try_event_stream},
    {"names", try_names},
    {"name_patterns", try_name_patterns},
    {"cursors", try_cursors},
    {"moments", try_moments},
    {"encodings", try_encodings},
    {"json_text", try_json_text},
    {"json_members", try_json_members},
    {"json_schema", try_json_schema},
    {"query", try_query},
    {"websocket_message", try_websocket_message},
    {"ndjson", try_ndjson},
    {"streaming_publish", try_streaming_publish},
    {"cloud_events", try_cloud_events},
    {"frames", try_frames},
    {"mirror_messages", try_mirror_messages},
    {"tokens", try_tokens},
    {"key_files", try_key_files},
    {"grant_templates", try_grant_templates},
    {"provider_responses", try_provider_responses},
    {"rules", try_rules},
    {"settings", try_settings},
    {"export_lines", try_export_lines},
    {"import", try_import},
    {"session", try_session},
    {"guarded_session", try_guarded_session},
    {"http2_session", try_http2_session},
};

/// Null: there is none of that name.
[[nodiscard]] constexpr const target* find_target(std::string_view name) noexcept {
    for (const target& each : targets)
        if (each.name == name) return &each;
    return nullptr;
}

} // namespace streamld::fuzz
