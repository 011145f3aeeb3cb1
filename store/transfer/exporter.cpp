// An export scans each table once, in the order of stream names, and merges the rows.

#include "store/common/fingerprint.hpp"
#include "store/transfer/carrier.hpp"
#include "store/transfer/export_file.hpp"
#include "store/transfer/moving.hpp"
#include "store/transfer/safeguards.hpp"

namespace streamld::store {

namespace {

constexpr std::uint64_t events_per_progress_report = 256;
constexpr std::size_t exported_origins_max = 16;

struct exported_stream_row {
    stream_info info;
    std::int64_t kept_events = 0;
};

struct exported_journal_row {
    journal_kind kind = journal_kind::events;
    std::int64_t position = 0;
    offset_t after = 0;
    offset_t through = 0;
};

struct exported_deletion_row {
    offset_t head = 0;
    std::int64_t position = 0;
    bool is_recreated = false;
};

/// Reads a table stream by stream. Its first column is the stream's name, and `Row` has the others.
template <class Row>
class grouped_rows {
public:
    explicit grouped_rows(std::unique_ptr<row_cursor> rows) : rows_(std::move(rows)) { advance(); }

    /// Skips the rows of earlier streams. Returns true if the current row belongs to this one.
    bool seek(std::string_view stream) {
        while (has_row_ && std::get<0>(row_) < stream)
            advance();
        return has_row_ && std::get<0>(row_) == stream;
    }

    void advance() {
        has_row_ = rows_->next();
        if (has_row_) row_ = rows_->get<decltype(row_)>();
    }

    Row& operator*() noexcept { return std::get<1>(row_); }

    Row* operator->() noexcept { return &**this; }

private:
    std::unique_ptr<row_cursor> rows_;
    std::tuple<std::string_view, Row> row_;
    bool has_row_ = false;
};

/// A deletion is a record of its own only if the stream does not exist again.
std::optional<deleted_stream> read_final_deletion(const row_cursor& rows) {
    auto [stream, row] = rows.get<std::tuple<std::string, exported_deletion_row>>();
    if (row.is_recreated) return std::nullopt;
    return deleted_stream{std::move(stream), row.head, row.position};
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

export_header make_header(carrier& from, const std::string& prefix) {
    export_header header;
    for (const auto rows = from.scan(export_table::streams, prefix); rows->next();) {
        const auto row = rows->get<exported_stream_row>();
        const stream_bounds& bounds = row.info.bounds;
        ++header.streams;
        header.events += static_cast<std::uint64_t>(bounds.head - bounds.horizon + row.kept_events);
    }
    // A downgrade imports an export with 0.4.0, which knows all but these payloads.
    for (const auto rows = from.scan(export_table::expiries, prefix);
         header.version < 6 && rows->next();) {
        const auto [stream, expiry] = rows->get<std::tuple<std::string_view, expiry_record>>();
        if (!expiry.payload.empty()) header.version = 6;
    }
    // A pattern could match streams that a partial export lacks, so its positions must get a gap.
    if (prefix.empty()) header.origins = exported_origins(from.journal());
    for (const auto rows = from.scan(export_table::safeguards, ""); rows->next();)
        if (const auto key = rows->get<std::string>(); covers_prefix(key, prefix))
            header.safeguards.insert(key);
    return header;
}

class exporter {
public:
    exporter(carrier& from, std::ostream& to, const std::string& prefix, const job_watch& watch)
        : from_(from), prefix_(prefix), watch_(watch), header_(make_header(from, prefix)),
          writer_(to, header_) {}

    move_report run() {
        for (const auto rows = scan(export_table::streams); rows->next();) {
            const stream_info stream = rows->get<exported_stream_row>().info;
            add_stream_line(stream);
            add_events(stream);
            add_metadata(stream.stream);
            report(watch_, {events_written_, header_.events});
        }
        for (const auto rows = scan(export_table::deletions); rows->next();)
            if (const auto deletion = read_final_deletion(*rows)) writer_.add(*deletion);
        for (const auto rows = scan(export_table::rules); rows->next();)
            writer_.add(rows->get<retention_rule>());
        for (const auto rows = scan(export_table::schemas); rows->next();)
            writer_.add(rows->get<schema_rule>());
        for (const auto rows = scan(export_table::pattern_consumers); rows->next();)
            writer_.add(rows->get<pattern_consumer>());
        writer_.finish();
        return {header_.streams, events_written_};
    }

private:
    std::unique_ptr<row_cursor> scan(export_table table) { return from_.scan(table, prefix_); }

    void add_stream_line(const stream_info& stream) {
        exported_stream exported;
        exported.info = stream;
        if (deletions_.seek(stream.stream))
            exported.deletion =
                deleted_stream{stream.stream, deletions_->head, deletions_->position};
        for (; journal_.seek(stream.stream) && journal_->kind == journal_kind::end;
             journal_.advance())
            if (stream.bounds.is_closed) exported.closed_position = journal_->position;
        exported.trimmed_position = position_of(stream.stream, stream.bounds.horizon);
        writer_.add(exported);
    }

    /// Returns 0 if no entry contains the offset. The offsets of successive calls must ascend.
    std::int64_t position_of(const std::string& stream, offset_t offset) {
        for (; journal_.seek(stream) && journal_->after < offset; journal_.advance())
            if (offset <= journal_->through) return journal_->position;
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
            writer_.add(*consumers_);
        for (; keys_.seek(stream); keys_.advance()) {
            if (keys_->fingerprint.empty())
                keys_->fingerprint = fingerprint_of_event(stream, keys_->first);
            writer_.add(*keys_);
        }
        for (; attributes_.seek(stream); attributes_.advance())
            writer_.add(*attributes_);
        for (; expiries_.seek(stream); expiries_.advance())
            writer_.add(*expiries_);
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
    grouped_rows<exported_journal_row> journal_{scan(export_table::journal)};
    grouped_rows<exported_deletion_row> deletions_{scan(export_table::deletions)};
    grouped_rows<consumer_offset> consumers_{scan(export_table::consumers)};
    grouped_rows<idempotency_record> keys_{scan(export_table::idempotency_keys)};
    grouped_rows<exported_attribute> attributes_{scan(export_table::attributes)};
    grouped_rows<expiry_record> expiries_{scan(export_table::expiries)};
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
