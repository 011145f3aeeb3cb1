#include "store/common/file_kind.hpp"
#include "store/common/json_text.hpp"
#include "store/transfer/export_file.hpp"
#include "store/transfer/safeguards.hpp"

#include <boost/json/parse.hpp>

#include <istream>
#include <utility>

namespace streamld::store {

namespace {

namespace json = boost::json;

constexpr std::size_t chunk_bytes = std::size_t{256} << 10;
// The largest payload in base64, with a key and the other members.
constexpr std::size_t line_bytes_max = payload_bytes_max / 3 * 4 + (std::size_t{64} << 10);
constexpr std::string_view payload_member = ",\"payload\":";

/// Returns advice if the input is one of the files that people mistake for an export.
std::string describe_other_file(std::string_view start) {
    if (start.starts_with("SQLite format 3"))
        return "it is a SQLite database; use: streamld restore STORE FILE";
    if (start.starts_with("PGDMP"))
        return "it is a Postgres dump; use pg_restore, then: streamld restore STORE";
    const file_kind kind = classify_file(start);
    if (kind.is == file_kind::utf16)
        return "it was saved as UTF-16; save it as UTF-8, or redirect the output with cmd instead "
               "of PowerShell";
    if (kind.is != file_kind::compressed) return {};
    return "it is compressed; use: " + std::string(kind.decompressor) +
           " FILE | streamld import STORE";
}

[[noreturn]] void refuse_line(std::uint64_t number, const std::string& why) {
    throw error(errc::foreign, "line " + std::to_string(number) + " " + why);
}

/// The members of a line, by name. A payload is cut off first.
class members {
public:
    members(std::string_view text, std::uint64_t line_number) : line_number_(line_number) {
        boost::system::error_code fault;
        json::value value =
            json::parse(json::string_view(text.data(), text.size()), fault, json::storage_ptr());
        if (fault || !value.is_object())
            refuse_line(line_number_, "is not a valid line of an export");
        object_ = std::move(value.get_object());
    }

    [[nodiscard]] bool has(const char* name) const { return object_.contains(name); }

    [[nodiscard]] std::string text(const char* name) const {
        const json::value* const found = object_.if_contains(name);
        if (found == nullptr || !found->is_string()) refuse_member(name);
        return {found->get_string().begin(), found->get_string().end()};
    }

    [[nodiscard]] std::set<std::string> texts(const char* name) const {
        const json::array* const list = object_.at(name).if_array();
        if (list == nullptr) refuse_member(name);
        std::set<std::string> found;
        for (const json::value& item : *list) {
            if (!item.is_string()) refuse_member(name);
            found.emplace(item.get_string());
        }
        return found;
    }

    [[nodiscard]] std::int64_t number(const char* name) const {
        const json::value* const found = object_.if_contains(name);
        if (found == nullptr || !found->is_int64() || found->get_int64() < 0) refuse_member(name);
        return found->get_int64();
    }

    [[nodiscard]] bool is_false(const char* name) const {
        return has(name) && object_.at(name) == false;
    }

    /// Returns 0 if it is absent. The limit leaves room for the target's own entries.
    [[nodiscard]] std::int64_t position(const char* name) const {
        const std::int64_t value = has(name) ? number(name) : 0;
        if (value > offset_max / 2) refuse_member(name);
        return value;
    }

    /// What createdAtMs has beyond the second createdAt.
    [[nodiscard]] std::int16_t millisecond_of(std::int64_t created_at) const {
        const std::int64_t moment = number("createdAtMs");
        if (moment / 1000 != created_at) refuse_member("createdAtMs");
        return static_cast<std::int16_t>(moment % 1000);
    }

    [[nodiscard]] std::string bytes(const char* name) const {
        auto decoded = from_base64(text(name));
        if (!decoded) refuse_member(name);
        return std::move(*decoded);
    }

private:
    [[noreturn]] void refuse_member(const char* name) const {
        refuse_line(line_number_, "has no valid \"" + std::string(name) + "\"");
    }

    std::uint64_t line_number_;
    json::object object_;
};

exported_stream stream_of(const members& line) {
    exported_stream exported;
    stream_info& stream = exported.info;
    stream.stream = line.text("stream");
    stream.bounds.exists = true;
    stream.bounds.epoch = line.text("epoch");
    stream.bounds.head = line.number("head");
    stream.bounds.horizon =
        line.has("oldestAvailable") ? line.number("oldestAvailable") - 1 : stream.bounds.head;
    stream.bounds.is_closed = line.has("closed");
    stream.bounds.is_abandoned = stream.bounds.is_closed && line.has("abandoned");
    stream.created_at = line.number("createdAt");
    if (line.has("lastEventAt")) stream.last_event_at = line.number("lastEventAt");
    if (line.has("keptAfter")) stream.bounds.kept_after = line.number("keptAfter");
    if (line.has("purgedThrough")) stream.bounds.purged_through = line.number("purgedThrough");
    // An older export does not say whether the trimmed events included a snapshot.
    stream.bounds.has_trimmed_snapshot =
        stream.bounds.horizon > 0 && stream.last_event_at && !line.is_false("snapshotTrimmed");
    if (line.has("deletedHead"))
        exported.deletion = {
            stream.stream, line.number("deletedHead"), line.position("deletedPosition")};
    exported.trimmed_position = line.position("trimmedPosition");
    exported.closed_position = line.position("closedPosition");
    return exported;
}

transfer_event event_of(const members& line) {
    transfer_event event;
    event.offset = line.number("sequence");
    event.created_at = line.number("createdAt");
    if (line.has("createdAtMs")) event.millisecond = line.millisecond_of(event.created_at);
    event.position = line.position("position");
    if (line.has("key")) event.key = line.text("key");
    event.is_snapshot = line.has("isSnapshot");
    if (line.has("contentType")) event.content_type = line.text("contentType");
    if (line.has("base64")) event.payload = line.bytes("base64");
    return event;
}

idempotency_record idempotency_of(const members& line) {
    idempotency_record record;
    record.key = line.text("idempotencyKey");
    record.fingerprint = line.bytes("fingerprint");
    record.first = line.number("first");
    record.last = line.number("last");
    record.created_at = line.number("createdAt");
    return record;
}

schema_rule schema_of(const members& line) {
    schema_rule rule;
    rule.scope.is_prefix = line.has("schemaOfPrefix");
    rule.scope.name = line.text(rule.scope.is_prefix ? "schemaOfPrefix" : "schemaOfStream");
    rule.schema = line.text("schema");
    rule.is_enforced = !line.has("onlyCounts");
    return rule;
}

retention_rule rule_of(const members& line) {
    retention_rule rule;
    rule.scope.is_prefix = line.has("ruleOfPrefix");
    rule.scope.name = line.text(rule.scope.is_prefix ? "ruleOfPrefix" : "ruleOfStream");
    for (const auto& [name, member] : exported_limits)
        if (line.has(name)) rule.*member = line.number(name);
    for (const auto& [name, member] : exported_flags)
        rule.*member = line.has(name);
    return rule;
}

} // namespace

export_reader::export_reader(std::istream& from) : from_(from) {
    refuse_other_files();
    if (!read_line()) throw error(errc::foreign, "there is nothing to import: the input is empty");
    const members first(line_, line_number_);
    if (!first.has("format") || first.text("format") != "streamld-export")
        refuse("is not the header of a streamld export");
    header_.version = first.number("version");
    if (header_.version < 1 || header_.version > 6)
        refuse("specifies an export format that this version does not support; use a newer streamld"
        );
    header_.streams = static_cast<std::uint64_t>(first.number("streams"));
    header_.events = static_cast<std::uint64_t>(first.number("events"));
    if (first.has("origins")) header_.origins = parse_origins(first.text("origins"));
    for (const journal_origin& origin : header_.origins)
        if (!is_epoch(origin.epoch) || origin.through < 0) refuse("has no valid \"origins\"");
    if (first.has("safeguards")) header_.safeguards = first.texts("safeguards");
    for (const std::string& key : header_.safeguards)
        if (!is_safeguard(key) || !is_plain_utf8(key))
            refuse("has a safeguard that this version does not support; use a newer streamld");
}

export_record export_reader::next() {
    if (!read_line())
        throw error(
            errc::foreign,
            "the input was cut off after line " + std::to_string(line_number_) +
                "; import the complete file to resume"
        );
    export_record record = parse_export_line(line_, line_number_);
    if (const auto* const checksum = std::get_if<export_checksum>(&record)) {
        if (to_hex(sum_.finish()) != checksum->sha256)
            refuse("has a checksum that does not match the preceding lines, so they were changed, "
                   "for example by an editor, jq or a disk error; use the file exactly as streamld "
                   "export wrote it");
        sum_ = sha256();
    }
    return record;
}

export_record parse_export_line(std::string_view text, std::uint64_t number) {
    // A payload must keep its exact bytes, so it is cut out before the line is parsed. No string
    // before it can contain this text, because quotes in strings are escaped.
    const std::size_t payload = text.find(payload_member);
    if (payload != std::string::npos && text.starts_with("{\"sequence\":")) {
        transfer_event event =
            event_of(members(std::string(text.substr(0, payload)) + "}", number));
        const std::size_t begin = payload + payload_member.size();
        event.payload = text.substr(begin, text.size() - 1 - begin);
        return event;
    }
    const members line(text, number);
    if (line.has("sequence")) return event_of(line);
    if (line.has("stream")) return stream_of(line);
    if (line.has("idempotencyKey")) return idempotency_of(line);
    if (line.has("sha256")) return export_checksum{line.text("sha256"), line.has("end")};
    if (line.has("attribute"))
        return exported_attribute{line.text("attribute"), line.text("value")};
    if (line.has("expiringKey"))
        return expiry_record{
            line.text("expiringKey"),
            line.number("event"),
            line.number("expiresAtMs"),
            line.has("onExpiryBase64") ? line.bytes("onExpiryBase64") : ""};
    if (line.has("pattern"))
        return pattern_consumer{line.text("pattern"), line.text("consumer"), line.text("position")};
    if (line.has("deletedStream"))
        return deleted_stream{
            line.text("deletedStream"), line.number("head"), line.position("position")};
    if (line.has("ruleOfStream") || line.has("ruleOfPrefix")) return rule_of(line);
    if (line.has("schemaOfStream") || line.has("schemaOfPrefix")) return schema_of(line);
    consumer_offset consumer;
    consumer.consumer = line.text("consumer");
    consumer.offset = line.number("offset");
    return consumer;
}

void export_reader::refuse(const std::string& why) const {
    refuse_line(line_number_, why);
}

// ---------------------------------------------------------------- lines

void export_reader::refuse_other_files() {
    static_cast<void>(fill());
    if (buffer_.starts_with("\xEF\xBB\xBF")) at_ = 3;
    if (const std::string advice = describe_other_file(buffer_); !advice.empty())
        throw error(errc::foreign, "the input is not an export: " + advice);
}

/// Into `line_`, without its end. False at the end of the input; half a line is none, but editors
/// take the end away from the last one.
bool export_reader::read_line() {
    std::size_t looked = at_;
    for (;;) {
        const std::size_t end = buffer_.find('\n', looked);
        if (end != std::string::npos) {
            line_.assign(buffer_, at_, end - at_);
            at_ = end + 1;
            break;
        }
        if (buffer_.size() - at_ > line_bytes_max)
            refuse("is followed by a line that is too long for a streamld export");
        looked = buffer_.size() - at_;
        buffer_.erase(0, at_);
        at_ = 0;
        if (!fill()) {
            const bool is_last = buffer_.starts_with("{\"sha256\":") && buffer_.ends_with('}');
            if (!is_last) return false;
            line_ = std::exchange(buffer_, {});
            break;
        }
    }
    ++line_number_;
    if (line_.ends_with('\r')) line_.pop_back();
    if (!line_.starts_with("{\"sha256\":")) {
        sum_.add(line_);
        sum_.add("\n");
    }
    return true;
}

/// More bytes at the buffer's end. False: there are none.
bool export_reader::fill() {
    const std::size_t before = buffer_.size();
    buffer_.resize(before + chunk_bytes);
    from_.read(buffer_.data() + before, static_cast<std::streamsize>(chunk_bytes));
    buffer_.resize(before + static_cast<std::size_t>(from_.gcount()));
    return buffer_.size() > before;
}

} // namespace streamld::store
