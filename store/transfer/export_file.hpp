#pragma once
// Reads and writes the NDJSON format of exports, which docs/development/export-format.md describes.
// Blocking; one thread. Throws store::error with a detail for the operator.

#include "store/backend/consumer_store.hpp"
#include "store/common/encoding.hpp"
#include "store/schema_rule.hpp"
#include "store/transfer/journal_origins.hpp"
#include "store/transfer/records.hpp"

#include <array>
#include <cstdint>
#include <iosfwd>
#include <set>
#include <string>
#include <string_view>
#include <variant>

namespace streamld::store {

struct export_header {
    std::uint64_t streams = 0;
    std::uint64_t events = 0;
    std::int64_t version = 5;
    journal_origins origins; // The journals that the export reproduces completely.
    std::set<std::string> safeguards;
};

struct exported_stream {
    stream_info info;
    std::optional<deleted_stream> deletion; // Of an earlier stream with this name.
    std::int64_t trimmed_position = 0;      // Of the entry that contains the horizon.
    std::int64_t closed_position = 0;
};

struct exported_attribute {
    std::string name;
    std::string value;
};

/// The fields of a rule.
inline constexpr std::array exported_limits{
    std::pair{"count", &retention_rule::count},
    std::pair{"age", &retention_rule::age},
    std::pair{"bytes", &retention_rule::bytes},
    std::pair{"expireAfter", &retention_rule::expire_after},
    std::pair{"expireAt", &retention_rule::expire_at},
    std::pair{"tombstoneAge", &retention_rule::tombstone_age},
    std::pair{"closeAfter", &retention_rule::close_after},
};

inline constexpr std::array exported_flags{
    std::pair{"guardConsumers", &retention_rule::guard_consumers},
    std::pair{"keepLatest", &retention_rule::keep_latest},
    std::pair{"keepFromSnapshot", &retention_rule::keep_from_snapshot},
};

class export_writer {
public:
    /// Writes the first line. `to` outlives the writer.
    export_writer(std::ostream& to, const export_header& header);

    void add(const exported_stream& stream);
    void add(const transfer_event& event);
    void add(const consumer_offset& consumer);
    void add(const idempotency_record& record);
    void add(const exported_attribute& attribute);
    void add(const expiry_record& expiry);
    void add(const pattern_consumer& consumer);
    void add(const deleted_stream& stream);
    void add(const retention_rule& rule);
    void add(const schema_rule& rule);

    /// Writes the last line.
    void finish();

private:
    void add_unless_zero(std::string_view name, std::int64_t number);
    void write_line();
    void write_sum(bool is_end);
    void write_out();

    std::ostream& to_;
    std::string line_;
    sha256 sum_;
    std::size_t lines_ = 0; // Since the last sum.
    std::size_t bytes_ = 0;
};

/// Covers the lines since the previous checksum, which form a block.
struct export_checksum {
    std::string sha256;
    bool is_end = false;
};

using export_record = std::variant<
    exported_stream,
    transfer_event,
    consumer_offset,
    idempotency_record,
    exported_attribute,
    expiry_record,
    pattern_consumer,
    deleted_stream,
    retention_rule,
    schema_rule,
    export_checksum>;

/// Parses any line except the header. `number` is for error messages.
[[nodiscard]] export_record parse_export_line(std::string_view text, std::uint64_t number = 0);

/// Verifies the checksums. Accepts a byte-order mark and CRLF line endings.
class export_reader {
public:
    /// Reads the first line. `from` outlives the reader.
    explicit export_reader(std::istream& from);

    [[nodiscard]] const export_header& header() const noexcept { return header_; }

    /// Must not be called after the last checksum.
    [[nodiscard]] export_record next();

    /// The line that next() has parsed.
    [[nodiscard]] const std::string& line() const noexcept { return line_; }

    /// Throws an error about that line: "line 7 " and these words.
    [[noreturn]] void refuse(const std::string& why) const;

private:
    [[nodiscard]] bool read_line();
    [[nodiscard]] bool fill();
    void refuse_other_files();

    std::istream& from_;
    std::string buffer_; // What was read and is no line yet, from `at_`.
    std::size_t at_ = 0;
    std::string line_;
    std::uint64_t line_number_ = 0;
    sha256 sum_;
    export_header header_;
};

} // namespace streamld::store
