#include "store/common/validation.hpp"
#include "store/moving.hpp"
#include "store/transfer/export_file.hpp"

#include <algorithm>

namespace streamld::store {

namespace {

/// What the target has of the stream that is being read.
struct stream_there {
    offset_t head = 0; // With what was read since.
    offset_t horizon = 0;
    event_page page; // Events to compare with, and how many of them were.
    std::size_t compared = 0;
};

template <class Request>
bool is_storable(const Request& request) {
    try {
        require_valid(request);
        return true;
    } catch (const error&) {
        return false;
    }
}

class import_job {
public:
    import_job(export_reader& from, carrier& to, const job_watch& watch)
        : reader_(from), to_(to), watch_(watch) {
        progress_.total = reader_.totals().events;
    }

    move_report run() {
        while (!is_at_end_) {
            auto record = reader_.next();
            std::visit([this](auto& what) { take(what); }, record);
        }
        const export_totals& totals = reader_.totals();
        if (report_.streams != totals.streams || report_.events != totals.events)
            reader_.refuse("ends the export, but lines are missing: the counts of streams and "
                           "events do not match the first line");
        return report_;
    }

private:
    void take(stream_info& stream) {
        require_complete();
        end_piece();
        check(stream);
        last_ = std::move(stream);
        next_ = last_.bounds.horizon + 1;
        there_ = stream_there();
        if (const auto found = to_.find(last_.stream)) {
            const stream_bounds& bounds = found->bounds;
            // An empty stream takes the epoch that its numbers come with.
            if (bounds.head > 0 && bounds.epoch != last_.bounds.epoch) refuse_others();
            if (bounds.is_closed && last_.bounds.head > bounds.head) refuse_another_end();
            if (last_.bounds.is_closed && bounds.head > last_.bounds.head) refuse_another_end();
            there_.head = bounds.head;
            there_.horizon = bounds.horizon;
        } else {
            there_.head = to_.deleted_head(last_.stream);
            there_.horizon = there_.head;
            if (there_.head > last_.bounds.horizon) refuse_deleted();
        }
        ++report_.streams;
        begin_piece();
    }

    void check(const stream_info& stream) const {
        const stream_bounds& bounds = stream.bounds;
        if (!is_valid_name(stream.stream) || (report_.streams > 0 && stream.stream <= last_.stream))
            reader_.refuse("has a stream name that is invalid or out of order");
        if (bounds.horizon < 0 || bounds.horizon > bounds.head || bounds.head > offset_max)
            reader_.refuse("has inconsistent sequence numbers");
        if (!is_epoch(bounds.epoch))
            reader_.refuse("has an epoch that is not 16 hexadecimal digits");
    }

    /// The part of the stream that the next transaction stores.
    void begin_piece() {
        stream_piece& piece = pieces_.emplace_back();
        piece.stream = last_;
        piece.expected_head = there_.head;
        piece.stream.bounds.horizon = std::max(last_.bounds.horizon, there_.horizon);
        there_.head = std::max(there_.head, last_.bounds.horizon);
        piece.stream.bounds.head = there_.head;
        piece.stream.bounds.is_closed = false;
    }

    /// The stream ends where all of it is there.
    void end_piece() {
        const bool is_last = !pieces_.empty() && next_ == last_.bounds.head + 1;
        if (is_last) pieces_.back().stream.bounds.is_closed = last_.bounds.is_closed;
    }

    void take(carried_event& event) {
        if (pieces_.empty() || event.offset != next_ || event.offset > last_.bounds.head)
            reader_.refuse("has an event with an unexpected sequence number");
        if (!can_be_stored(event)) reader_.refuse("has an event that cannot be stored");
        event.is_checked = is_as_promised(event);
        ++next_;
        ++report_.events;
        if (event.offset <= there_.head) {
            if (event.offset > there_.horizon) compare(event);
            ++report_.events_there_already;
            return;
        }
        there_.head = event.offset;
        pieces_.back().stream.bounds.head = event.offset;
        pieces_.back().events.push_back(std::move(event));
    }

    void compare(const carried_event& event) {
        if (there_.compared == there_.page.events.size()) {
            there_.page = to_.events(last_.stream, event.offset - 1, there_.head);
            there_.compared = 0;
        }
        const bool is_there = there_.compared < there_.page.events.size() &&
                              is_same(carry(there_.page.events[there_.compared]), event);
        if (!is_there) refuse_others();
        ++there_.compared;
    }

    void take(consumer_offset& consumer) {
        if (pieces_.empty() || !is_valid_name(consumer.consumer) ||
            consumer.offset > last_.bounds.head)
            reader_.refuse("has an invalid or misplaced consumer");
        pieces_.back().consumers.push_back(std::move(consumer));
    }

    void take(idempotency_record& record) {
        const bool is_fingerprint = record.fingerprint.empty() || record.fingerprint.size() == 32;
        if (pieces_.empty() || !is_fingerprint || record.first < 1 || record.last < record.first ||
            record.last > last_.bounds.head)
            reader_.refuse("has an invalid or misplaced idempotency key");
        pieces_.back().idempotency_keys.push_back(std::move(record));
    }

    void take(carried_attribute& attribute) {
        amend_request request;
        request.append.stream = last_.stream;
        request.attributes.emplace(std::move(attribute.name), std::move(attribute.value));
        if (pieces_.empty() || !is_storable(request))
            reader_.refuse("has an invalid or misplaced attribute");
        pieces_.back().attributes.merge(request.attributes);
    }

    void take(deleted_stream& gone) {
        if (!is_valid_name(gone.stream) || gone.head > offset_max)
            reader_.refuse("has an invalid record of a deleted stream");
        // An import deletes nothing. A stream that begins behind that head was made again since.
        const auto found = to_.find(gone.stream);
        if (found && found->bounds.horizon < gone.head)
            throw error(
                errc::precondition,
                "stream '" + gone.stream +
                    "' is deleted in the export, but not in the store; delete it from the store, "
                    "then import again"
            );
        deleted_.push_back(std::move(gone));
    }

    void take(retention_rule& rule) {
        if (!is_storable(rule)) reader_.refuse("has a retention rule that cannot be stored");
        rules_.push_back(std::move(rule));
    }

    void take(schema_rule& rule) {
        if (!is_storable(rule)) reader_.refuse("has a schema that cannot be stored");
        schemas_.push_back(std::move(rule));
    }

    /// Only now is it known that the lines arrived as they were sent.
    void take(const verified_lines& lines) {
        if (lines.is_end) require_complete();
        end_piece();
        to_.write(pieces_);
        pieces_.clear();
        if (!deleted_.empty()) to_.write_deleted(std::exchange(deleted_, {}));
        if (!rules_.empty()) to_.write_rules(std::exchange(rules_, {}));
        if (!schemas_.empty()) to_.write_schemas(std::exchange(schemas_, {}));
        progress_.done = report_.events;
        report(watch_, progress_);
        is_at_end_ = lines.is_end;
        if (!is_at_end_ && report_.streams > 0) begin_piece();
    }

    void require_complete() const {
        if (report_.streams > 0 && next_ != last_.bounds.head + 1)
            reader_.refuse("comes too early: events of the previous stream are missing");
    }

    [[noreturn]] void refuse_another_end() const {
        throw error(
            errc::precondition,
            "stream '" + last_.stream +
                "' is closed, and its last event differs between the store and the export; the "
                "stream was not changed. Import into another store"
        );
    }

    [[noreturn]] void refuse_deleted() const {
        throw error(
            errc::precondition,
            "stream '" + last_.stream +
                "' was deleted in the store, and its sequence numbers cannot be reused. Import "
                "into another store"
        );
    }

    [[noreturn]] void refuse_others() const {
        throw error(
            errc::precondition,
            "the store has different events in stream '" + last_.stream +
                "'; the stream was not changed. Import into another store. If the source stream "
                "was deleted and created again after an earlier import, delete it from this store "
                "instead"
        );
    }

    export_reader& reader_;
    carrier& to_;
    const job_watch& watch_;
    std::vector<stream_piece> pieces_;
    std::vector<deleted_stream> deleted_;
    std::vector<retention_rule> rules_;
    std::vector<schema_rule> schemas_;
    stream_info last_; // The stream whose lines are being read, as the export has it.
    offset_t next_ = 1;
    stream_there there_;
    move_report report_;
    job_progress progress_;
    bool is_at_end_ = false;
};

} // namespace

move_report import_streams(export_reader& from, carrier& to, const job_watch& watch) {
    import_job job(from, to, watch);
    return job.run();
}

} // namespace streamld::store
