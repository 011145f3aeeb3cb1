#include "auth/revocation_entry.hpp"

#include "auth/json_object.hpp"
#include "base/ascii.hpp"
#include "store/common/attributed.hpp"

#include <limits>

namespace streamld::auth {

namespace {

/// Also finds other spellings, and JSON that was encoded twice or sent with another content type.
bool mentions_issued_before(std::string_view payload) {
    std::string text = lower_case(payload);
    std::erase_if(text, [](char c) { return c == '_' || c == '-'; });
    return text.find("issuedbefore") != std::string::npos;
}

} // namespace

revocation_entry parse_revocation(const store::event_view& stored) {
    constexpr double always = std::numeric_limits<double>::infinity();
    if (stored.key.empty()) return {std::nullopt, entry_error::no_key};
    if (stored.content_type == store::tombstone_content_type) return {};
    const auto event = store::as_published(stored);
    const bool is_json = event.content_type.empty() || store::is_json_type(event.content_type);
    const auto object = is_json ? parse_object(event.payload) : std::nullopt;
    const boost::json::value* const limit = object ? object->if_contains("issuedBefore") : nullptr;
    if (limit != nullptr && limit->is_number()) {
        const auto time = limit->to_number<double>();
        if (time >= milliseconds_threshold) return {time, entry_error::time_in_milliseconds};
        return {time};
    }
    if (mentions_issued_before(event.payload)) return {always, entry_error::unreadable_time};
    return {always};
}

revocation_problem
describe_entry_error(entry_error error, store::offset_t sequence, std::size_t count) {
    revocation_problem found{
        .type = "revocation-invalid",
        .description = "event " + std::to_string(sequence) + " of the revocations has ",
        .remedy = "publish a JSON object with the same key whose `issuedBefore` is a number of "
                  "Unix seconds, or {} to block the user",
    };
    switch (error) {
    case entry_error::no_key:
        found.description += "no key, so it revokes nobody";
        found.remedy = "publish it again with the user as its key, and then remove the event with "
                       "`streamld trim STREAM --keep 0 --keep-latest --yes`";
        break;
    case entry_error::time_in_milliseconds:
        found.description += "an `issuedBefore` in milliseconds, so it also rejects new tokens";
        break;
    case entry_error::unreadable_time:
        found.description += "an `issuedBefore` that is misspelled or not a JSON number, so it "
                             "also rejects new tokens";
        break;
    }
    if (count > 1) found.description += " (" + std::to_string(count) + " entries have this error)";
    return found;
}

} // namespace streamld::auth
