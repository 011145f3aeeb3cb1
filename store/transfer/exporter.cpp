// An export scans each table once, in the order of stream names, and merges the rows.

#include "store/common/fingerprint.hpp"
#include "store/moving.hpp"
#include "store/transfer/carrier.hpp"
#include "store/transfer/export_file.hpp"
#include "store/transfer/safeguards.hpp"

namespace streamld::store {

namespace {

constexpr std::uint64_t events_per_progress_report = 256;
constexpr std::size_t exported_origins_max = 16;

/// Reads the rows of a cursor stream by stream.
class grouped_rows {
public:
    explicit grouped_rows(std::unique_ptr<row_cursor> rows) : rows_(std::move(rows)) { advance(); }

    /// Skips the rows of earlier streams. Returns true if the current row belongs to this one.
    bool seek(std::string_view stream) {
        while (has_row_ && rows_->bytes(0) < stream)
            advance();
        return has_row_ && rows_->bytes(0) == stream;
    }

    void advance() { has_row_ = rows_->next(); }

    const row_cursor& operator*() const noexcept { return *rows_; }

    const row_cursor* operator->() const noexcept { return rows_.get(); }

private:
    std::unique_ptr<row_cursor> rows_;
    bool has_row_ = false;
};

deleted_stream read_deletion_row(const row_cursor& row) {
    return {row.text(0), row.integer(1), row.integer(2)};
}

retention_rule read_rule_row(const row_cursor& row) {
    retention_rule rule;
    rule.scope = {row.text(0), row.flag(1)};
    int column = 2;
    for (const auto& [name, member] : exported_limits)
        rule.*member = row.integer_or_null(column++);
    for (const auto& [name, member] : exported_flags)
        rule.*member = row.flag(column++);
    return rule;
}

/// A store that has only imported entries issues the positions of its origin, and none of its own.
journal_origins exported_origins(const journal_page& journal) {
    if (journal.epoch.empty()) return {};
    journal_origins origins = origins_of(journal);
    if (origins.empty() || origins.back().through < journal.head)
        origins.push_back({journal.epoch, journal.head});
    if (origins.size() > exported_origins_max) origins.erase(origins.begin());
    return origins;
}

/// Chooses the lowest version that has all the features in use, so that older releases can import.
export_header make_header(carrier& from, const std::string& prefix) {
    export_header header;
    const auto require_version = [&header](std::int64_t version) {
        header.version = std::max(header.version, version);
    };
    for (const auto rows = from.scan(export_table::streams, prefix); rows->next();) {
        const stream_bounds bounds = read_stream_row(*rows).bounds;
        ++header.streams;
        header.events +=
            static_cast<std::uint64_t>(bounds.head - bounds.horizon + rows->integer(11));
        if (bounds.floor() < bounds.horizon) require_version(4);
    }
    for (const auto rows = from.scan(export_table::rules, prefix); rows->next();) {
        const retention_rule rule = read_rule_row(*rows);
        require_version(rule.keep_latest || rule.keep_from_snapshot || rule.tombstone_age ? 4 : 2);
        if (rule.close_after) require_version(5);
    }
    for (const export_table table : {export_table::expiries, export_table::pattern_consumers})
        if (from.scan(table, prefix)->next()) require_version(5);
    if (from.scan(export_table::schemas, prefix)->next()) require_version(3);
    if (from.scan(export_table::attributes, prefix)->next()) require_version(2);
    for (const auto rows = from.scan(export_table::deletions, prefix);
         header.version < 2 && rows->next();)
        if (!rows->flag(3)) require_version(2);
    // A pattern could match streams that a partial export lacks, so its positions must get a gap.
    if (prefix.empty()) header.origins = exported_origins(from.journal());
    for (const auto rows = from.scan(export_table::safeguards, ""); rows->next();)
        if (covers_prefix(rows->bytes(0), prefix)) header.safeguards.insert(rows->text(0));
    return header;
}

class exporter {
public:
    exporter(carrier& from, std::ostream& to, const std::string& prefix, const job_watch& watch)
        : from_(from), prefix_(prefix), watch_(watch), header_(make_header(from, prefix)),
          writer_(to, header_) {}

    move_report run() {
        for (const auto rows = scan(export_table::streams); rows->next();) {
            const stream_info stream = read_stream_row(*rows);
            add_stream_line(stream);
            add_events(stream);
            add_metadata(stream.stream);
            report(watch_, {events_written_, header_.events});
        }
        for (const auto rows = scan(export_table::deletions); rows->next();)
            if (!rows->flag(3)) writer_.add(read_deletion_row(*rows));
        for (const auto rows = scan(export_table::rules); rows->next();)
            writer_.add(read_rule_row(*rows));
        for (const auto rows = scan(export_table::schemas); rows->next();)
            writer_.add(schema_rule{{rows->text(0), rows->flag(1)}, rows->text(2), rows->flag(3)});
        for (const auto rows = scan(export_table::pattern_consumers); rows->next();)
            writer_.add(pattern_consumer{rows->text(0), rows->text(1), rows->text(2)});
        writer_.finish();
        return {header_.streams, events_written_};
    }

private:
    std::unique_ptr<row_cursor> scan(export_table table) { return from_.scan(table, prefix_); }

    void add_stream_line(const stream_info& stream) {
        exported_stream exported;
        exported.info = stream;
        if (deletions_.seek(stream.stream)) exported.deletion = read_deletion_row(*deletions_);
        constexpr auto end = static_cast<std::int64_t>(journal_kind::end);
        for (; journal_.seek(stream.stream) && journal_->integer(1) == end; journal_.advance())
            if (stream.bounds.is_closed) exported.closed_position = journal_->integer(2);
        exported.trimmed_position = position_of(stream.stream, stream.bounds.horizon);
        writer_.add(exported);
    }

    /// Returns 0 if no entry contains the offset. The offsets of successive calls must ascend.
    std::int64_t position_of(const std::string& stream, offset_t offset) {
        for (; journal_.seek(stream) && journal_->integer(3) < offset; journal_.advance())
            if (offset <= journal_->integer(4)) return journal_->integer(2);
        return 0;
    }

    void add_events(const stream_info& stream) {
        offset_t last = stream.bounds.horizon;
        for (; next_ && next_->stream == stream.stream; next_ = events_->next()) {
            transfer_event& event = next_->event;
            if (event.offset > last + 1) break;
            if (event.offset > last) event.position = position_of(stream.stream, ++last);
            writer_.add(event);
            if (++events_written_ % events_per_progress_report == 0)
                report(watch_, {events_written_, header_.events});
        }
        if (last < stream.bounds.head)
            throw error(
                errc::corrupt,
                "stream '" + stream.stream + "' is missing event " + std::to_string(last + 1) +
                    "; run streamld verify for details"
            );
    }

    void add_metadata(const std::string& stream) {
        for (; consumers_.seek(stream); consumers_.advance())
            writer_.add(consumer_offset{consumers_->text(1), consumers_->integer(2)});
        for (; keys_.seek(stream); keys_.advance()) {
            idempotency_record record{
                keys_->text(1),
                keys_->text(2),
                keys_->integer(3),
                keys_->integer(4),
                keys_->integer(5)};
            if (record.fingerprint.empty())
                record.fingerprint = fingerprint_of_event(stream, record.first);
            writer_.add(record);
        }
        for (; attributes_.seek(stream); attributes_.advance())
            writer_.add(exported_attribute{attributes_->text(1), attributes_->text(2)});
        for (; expiries_.seek(stream); expiries_.advance())
            writer_.add(expiry_record{
                expiries_->text(1), expiries_->integer(2), expiries_->integer(3)});
    }

    /// A publish with SQL stores no fingerprint on SQLite, but Postgres needs one.
    std::string fingerprint_of_event(const std::string& stream, offset_t offset) {
        auto found = from_.events({{stream, offset - 1, offset}})->next();
        if (!found) return {};
        transfer_event& event = found->event;
        std::optional<std::string> key;
        if (!event.key.empty()) key = event.key;
        append_request publish(
            stream, new_event(std::move(event.payload), std::move(key), event.is_snapshot)
        );
        publish.content_type = event.content_type;
        return fingerprint_of(publish);
    }

    carrier& from_;
    const std::string& prefix_;
    const job_watch& watch_;
    const export_header header_;
    export_writer writer_;
    grouped_rows journal_{scan(export_table::journal)};
    grouped_rows deletions_{scan(export_table::deletions)};
    grouped_rows consumers_{scan(export_table::consumers)};
    grouped_rows keys_{scan(export_table::idempotency_keys)};
    grouped_rows attributes_{scan(export_table::attributes)};
    grouped_rows expiries_{scan(export_table::expiries)};
    std::unique_ptr<event_cursor> events_ = from_.scan_events(prefix_);
    std::optional<named_event> next_ = events_->next();
    std::uint64_t events_written_ = 0;
};

} // namespace

move_report
export_streams(carrier& from, std::ostream& to, const std::string& prefix, const job_watch& watch) {
    return exporter(from, to, prefix, watch).run();
}

} // namespace streamld::store
