// An import reads one block of lines at a time. After the block's checksum, it compares the lines
// with the target, and queues a step for everything that the target lacks.

#include "store/transfer/export_validator.hpp"
#include "store/transfer/import_writer.hpp"
#include "store/transfer/moving.hpp"

#include <algorithm>

namespace streamld::store {

namespace {

constexpr std::size_t steps_per_progress_report = 256;

error import_conflict(const std::string& stream, const char* why) {
    return error(errc::precondition, "stream '" + stream + "' " + why);
}

error different_events(const std::string& stream) {
    return error(
        errc::precondition,
        "the store has different events in stream '" + stream +
            "'; the stream was not changed. Import into another store. If the source stream was "
            "deleted and created again after an earlier import, delete it from this store instead"
    );
}

void require_same_history(
    const stream_info& stream, const stream_bounds& target, const std::string& epoch
) {
    const stream_bounds& source = stream.bounds;
    if (!target.exists && target.head > source.floor())
        throw import_conflict(
            stream.stream,
            "was deleted in the store, and its sequence numbers cannot be reused. Import into "
            "another store"
        );
    if (target.exists && target.head > 0 && target.epoch != epoch)
        throw different_events(stream.stream);
    if ((target.is_closed && source.head > target.head) ||
        (source.is_closed && target.head > source.head))
        throw import_conflict(
            stream.stream,
            "is closed, and its last event differs between the store and the export; the stream "
            "was not changed. Import into another store"
        );
}

class importer {
public:
    importer(export_reader& from, carrier& to, const job_watch& watch, epoch_policy epochs)
        : reader_(from), to_(to), watch_(watch), epochs_(epochs), writer_(to, from.header()) {}

    move_report run() {
        for (bool is_end = false; !is_end;) {
            is_end = read_block();
            find_targets();
            for (const auto& [text, record] : block_) {
                line_ = text;
                std::visit([this](const auto& parsed) { plan(parsed); }, record);
            }
            if (is_end) end_stream();
            compare_events();
            queue_.push(std::exchange(steps_, {}));
            if (stream_) stream_->line = continued_line_ = std::string(stream_->line);
            write_ready_steps(is_end);
        }
        return {reader_.header().streams, reader_.header().events, events_skipped_};
    }

private:
    struct current_stream {
        exported_stream source;
        std::string_view line;
        stream_bounds target;         // Before the import.
        offset_t head = 0;            // In the target, after the steps so far.
        offset_t skipped_through = 0; // The target needs no event up to here.
        std::int64_t position = 0;    // Of the last step.
        bool renews_epoch = false;
    };

    /// Returns true for the last block.
    bool read_block() {
        block_.clear();
        for (;;) {
            export_record record = reader_.next();
            std::visit(validator_, record);
            if (const auto* const sum = std::get_if<export_checksum>(&record)) return sum->is_end;
            block_.emplace_back(reader_.line(), std::move(record));
        }
    }

    void find_targets() {
        std::vector<std::string> names;
        for (const auto& [text, record] : block_) {
            if (const auto* const stream = std::get_if<exported_stream>(&record))
                names.push_back(stream->info.stream);
            if (const auto* const deletion = std::get_if<deleted_stream>(&record))
                names.push_back(deletion->stream);
        }
        targets_ = to_.find(names);
        next_target_ = 0;
    }

    /// A step without a position directly follows the stream's previous step.
    void add_step(import_action action, std::int64_t position = 0) {
        stream_->position = std::max(stream_->position, position);
        const auto line = action == import_action::store_line ? line_ : std::string_view();
        steps_.push_back(
            {stream_->position, action, stream_->head, stream_->line, line, stream_->renews_epoch}
        );
    }

    /// Returns true if the deletion must be recorded in the target.
    bool plan_deletion(const deleted_stream& deletion, const stream_state& target) {
        if (lacks_deletion(target, deletion)) return true;
        steps_.push_back({deletion.position, import_action::omit_entry, 0, {}, {}});
        return false;
    }

    void plan(const exported_stream& stream) {
        end_stream();
        const stream_state& state = targets_[next_target_++];
        const stream_bounds& target = state.info.bounds;
        const stream_bounds& source = stream.info.bounds;
        const std::string renewed = writer_.renewed_epoch(source.epoch);
        if (epochs_ == epoch_policy::keep && target.epoch == renewed)
            throw import_conflict(
                stream.info.stream,
                "got a new epoch in an earlier import; omit --keep-epochs, or import into a new "
                "store"
            );
        // A stream that has the source's epoch already has its history.
        const bool renews = epochs_ == epoch_policy::renew && target.epoch != source.epoch;
        require_same_history(stream.info, target, renews ? renewed : source.epoch);
        stream_ = {stream, line_, target, target.head, target.head, 0, renews};
        if (stream.deletion && plan_deletion(*stream.deletion, state)) {
            add_step(import_action::delete_predecessor, stream.deletion->position);
            stream_->head = stream.deletion->head;
        }
        if (source.horizon <= stream_->head) return;
        // If the source has purged a tombstone that the target lacks, the target has a stale key.
        const bool replaces = source.floor() < target.head && source.purged_through > target.head;
        if (replaces) stream_->skipped_through = target.floor();
        add_step(
            replaces ? import_action::replace_events : import_action::set_bounds,
            stream.trimmed_position
        );
        stream_->head = source.horizon;
    }

    void end_stream() {
        if (!stream_) return;
        if (stream_->source.info.bounds.is_closed && !stream_->target.is_closed)
            add_step(import_action::close, stream_->source.closed_position);
        else
            add_step(import_action::set_bounds);
        stream_.reset();
    }

    void plan(const transfer_event& event) {
        if (event.offset > stream_->skipped_through) {
            add_step(import_action::store_line, event.position);
            stream_->head = std::max(stream_->head, event.offset);
            return;
        }
        ++events_skipped_;
        const stream_info& source = stream_->source.info;
        if (event.offset <= std::max(stream_->target.horizon, source.bounds.horizon)) return;
        if (compared_ranges_.empty() || compared_ranges_.back().stream != source.stream)
            compared_ranges_.push_back({source.stream, event.offset - 1});
        compared_ranges_.back().through = event.offset;
        compared_events_.push_back(&event);
    }

    void plan(const deleted_stream& deletion) {
        end_stream();
        const stream_state& target = targets_[next_target_++];
        // An import deletes nothing. A stream that starts after that head was created again.
        if (target.info.bounds.exists && target.info.bounds.floor() < deletion.head)
            throw import_conflict(
                deletion.stream,
                "is deleted in the export, but not in the store; delete it from the store, then "
                "import again"
            );
        if (plan_deletion(deletion, target))
            steps_.push_back({deletion.position, import_action::store_line, 0, {}, line_});
    }

    /// Rules come last, so that a running gateway does not apply them to an incomplete stream.
    template <class Record>
    void plan(const Record& /*record*/) {
        if constexpr (std::is_same_v<Record, retention_rule> || std::is_same_v<Record, schema_rule> || std::is_same_v<Record, pattern_consumer>)
            steps_.push_back({offset_max, import_action::store_line, 0, {}, line_});
        else
            add_step(import_action::store_line);
    }

    void compare_events() {
        if (compared_events_.empty()) return;
        const auto rows = to_.events(compared_ranges_);
        auto expected = compared_events_.begin();
        for (const event_range& range : std::exchange(compared_ranges_, {}))
            for (offset_t offset = range.after; offset < range.through; ++offset)
                if (const auto row = rows->next(); !row || !is_same(row->event, **expected++))
                    throw different_events(range.stream);
        compared_events_.clear();
    }

    /// True if the rest of the export can neither precede nor continue the entry at this position.
    [[nodiscard]] bool is_ready(std::int64_t position) const noexcept {
        if (position == 0) return true;
        return position <= written_position_ + 1 && (!stream_ || position != stream_->position);
    }

    void write_ready_steps(bool is_end) {
        std::size_t steps = 0;
        while (!queue_.is_empty() && (is_end || is_ready(queue_.next_position()))) {
            written_position_ = std::max(written_position_, queue_.next_position());
            writer_.apply(queue_.pop());
            if (++steps % steps_per_progress_report == 0) report_progress();
        }
        if (steps > 0 || is_end) writer_.commit();
        report_progress();
    }

    void report_progress() const {
        report(watch_, {events_skipped_ + writer_.events(), reader_.header().events});
    }

    export_reader& reader_;
    carrier& to_;
    const job_watch& watch_;
    const epoch_policy epochs_;
    export_validator validator_{reader_};
    import_queue queue_;
    import_writer writer_;
    std::int64_t written_position_ = 0;
    std::uint64_t events_skipped_ = 0;
    std::optional<current_stream> stream_;
    std::string continued_line_; // The line of a stream that started in an earlier block.

    // The current block, and what refers to it.
    std::vector<std::pair<std::string, export_record>> block_;
    std::string_view line_;
    std::vector<stream_state> targets_;
    std::size_t next_target_ = 0;
    std::vector<import_step> steps_;
    std::vector<event_range> compared_ranges_;
    std::vector<const transfer_event*> compared_events_;
};

} // namespace

move_report
import_streams(export_reader& from, carrier& to, const job_watch& watch, epoch_policy epochs) {
    return importer(from, to, watch, epochs).run();
}

} // namespace streamld::store
