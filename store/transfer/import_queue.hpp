#pragma once
// An export lists events stream by stream, but an import must store them in the order of the
// journal. This queue sorts them with an external merge: each block of the export is one sorted
// run, and runs that exceed a memory limit go to a temporary file. Blocking; one thread.

#include "store/event.hpp"

#include <map>
#include <vector>

namespace streamld::store {

enum class import_action : std::int32_t {
    store_line,
    delete_predecessor, // Records the deletion in the stream's line.
    set_bounds,         // Creates the stream, and raises its head to the horizon.
    replace_events,     // The same, but also deletes the events that the target has.
    close,
    omit_entry, // The target cannot have this journal entry of the source.
};

struct import_step {
    std::int64_t position = 0; // Steps with the same position stay in their order.
    import_action action = import_action::store_line;
    offset_t head = 0;            // Of the stream in the target, before this step.
    std::string_view stream_line; // Empty if the step does not belong to a stream.
    std::string_view line;
    bool renews_epoch = false; // See import_writer::renewed_epoch().
};

class import_queue {
public:
    import_queue() = default;
    import_queue(const import_queue&) = delete;
    import_queue& operator=(const import_queue&) = delete;
    ~import_queue();

    /// Copies the steps and their lines.
    void push(std::vector<import_step> steps);

    [[nodiscard]] bool is_empty() const noexcept { return runs_.empty(); }

    [[nodiscard]] std::int64_t next_position() const noexcept { return runs_.begin()->first.first; }

    /// Removes the step with the lowest position. Its lines are valid until the next call.
    [[nodiscard]] import_step pop();

private:
    struct extent {
        std::size_t offset = 0; // From the start of the run.
        std::size_t size = 0;
    };

    /// In a run, each step's line is followed by the header of the next step.
    struct step_header {
        std::int64_t position = -1; // -1 marks the end of the run.
        import_action action = import_action::store_line;
        std::int32_t renews_epoch = 0; // A bool would leave uninitialized bytes in the file.
        offset_t head = 0;
        extent stream_line;
        extent line;
    };

    struct sorted_run {
        std::string bytes; // Empty if the run is in the file.
        std::size_t file_offset = 0;
        step_header next;
    };

    void move_to_file(sorted_run& run);
    void read(const sorted_run& run, extent part, std::string& to) const;

    // The key is the position of the run's next step, and the number of the run.
    std::map<std::pair<std::int64_t, std::size_t>, sorted_run> runs_;
    std::size_t runs_pushed_ = 0;
    std::size_t memory_bytes_ = 0;
    int file_ = -1;
    std::size_t file_bytes_ = 0;
    std::string line_;
    std::string stream_line_;
};

} // namespace streamld::store
