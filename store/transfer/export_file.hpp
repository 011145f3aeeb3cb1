#pragma once
// The text that streams travel in, version 1: one JSON object a line, each line ended by \n.
//
//   {"format":"streamld-export","version":1,"streams":1,"events":2}
//   {"stream":"orders","epoch":"56025f6640fd8636","head":4,"oldestAvailable":3,"createdAt":...,"lastEventAt":...}
//   {"sequence":3,"createdAt":...,"createdAtMs":...,"key":"k","isSnapshot":true,"payload":{"n": 1.10}}
//   {"sequence":4,"createdAt":...,"contentType":"image/png","base64":"iVBORw0K"}
//   {"consumer":"billing","offset":3}
//   {"idempotencyKey":"t","fingerprint":"<base64>","first":3,"last":4,"createdAt":...}
//   {"sha256":"<of the lines since the last such line, with their ends>","end":true}
//
// Such a sum stands behind each 2000 lines, or earlier behind 1 MiB, and at the end: so nothing is
// imported that was damaged on its way.
// Streams come in byte order of their names, each with its events, then its consumers and its
// idempotency keys. Words and members that may be absent are those of the wire contract. A payload
// is the publisher's bytes: JSON as it was written, up to the line's last brace; in base64 what is
// no JSON, or has line breaks. createdAtMs is absent where it is a whole second, as in all that
// older programs have stored or exported; they leave it unread. So they do with the "closed":true
// of a stream that has ended.
//
// An export is of version 2, which older programs refuse, only if it has one of these lines. The
// first kind stands behind its stream's idempotency keys, the others behind all streams.
//
//   {"attribute":"type","value":"text/plain"}
//   {"deletedStream":"job-7","head":12}
//   {"ruleOfStream":"orders","count":1000,"guardConsumers":true}
//   {"ruleOfPrefix":"logs.","age":86400}
//
// It is of version 3 only if it has a JSON Schema. They stand last, each as a string.
//
//   {"schemaOfPrefix":"logs.","schema":"{\"type\":\"object\"}","onlyCounts":true}

#include "store/common/encoding.hpp"
#include "store/transfer/carrier.hpp"

#include <array>
#include <cstdint>
#include <iosfwd>
#include <string>
#include <string_view>
#include <variant>

namespace streamld::store {

struct export_totals {
    std::uint64_t streams = 0;
    std::uint64_t events = 0;
    std::int64_t version = 1;
};

struct carried_attribute {
    std::string name;
    std::string value;
};

/// The limits of a rule by their names in a line.
inline constexpr std::array exported_limits{
    std::pair{"count", &retention_rule::count},
    std::pair{"age", &retention_rule::age},
    std::pair{"bytes", &retention_rule::bytes},
    std::pair{"expireAfter", &retention_rule::expire_after},
    std::pair{"expireAt", &retention_rule::expire_at},
};

class export_writer {
public:
    /// Writes the first line. `to` outlives the writer.
    export_writer(std::ostream& to, const export_totals& totals);

    void add(const stream_info& stream);
    void add(const event_view& event);
    void add(const consumer_offset& consumer);
    void add(const idempotency_record& record);
    void add(const carried_attribute& attribute);
    void add(const deleted_stream& stream);
    void add(const retention_rule& rule);
    void add(const schema_rule& rule);

    /// Writes the last line.
    void finish();

private:
    void write_line();
    void write_sum(bool is_end);
    void write_out();

    std::ostream& to_;
    std::string line_;
    sha256 sum_;
    std::size_t lines_ = 0; // Since the last sum.
    std::size_t bytes_ = 0;
};

/// All since the last of these arrived as it was sent.
struct verified_lines {
    bool is_end = false;
};

/// Takes what people's tools do to a file: a byte-order mark, CRLF at the ends of lines. Throws
/// store::error with the number of the line, or with what the file is instead.
class export_reader {
public:
    using record = std::variant<
        stream_info,
        carried_event,
        consumer_offset,
        idempotency_record,
        carried_attribute,
        deleted_stream,
        retention_rule,
        schema_rule,
        verified_lines>;

    /// Reads the first line. `from` outlives the reader.
    explicit export_reader(std::istream& from);

    [[nodiscard]] const export_totals& totals() const noexcept { return totals_; }

    /// Not to be called again behind the end.
    [[nodiscard]] record next();

    /// About the line that was read last: "line 7 " and these words.
    [[noreturn]] void refuse(const std::string& why) const;

private:
    [[nodiscard]] bool read_line();
    [[nodiscard]] bool fill();
    void refuse_other_files();
    [[nodiscard]] carried_event read_event(std::size_t payload) const;
    [[nodiscard]] verified_lines check_sum(const std::string& expected, bool is_end);

    std::istream& from_;
    std::string buffer_; // What was read and is no line yet, from `at_`.
    std::size_t at_ = 0;
    std::string line_;
    std::uint64_t line_number_ = 0;
    sha256 sum_;
    export_totals totals_;
};

} // namespace streamld::store
