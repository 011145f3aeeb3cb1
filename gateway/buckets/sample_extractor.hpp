#pragma once
// Finds the time, the values and the labels of an event (docs/reference/buckets.md).
// web/client/src/chart/ applies the same rules to live events. Single thread.

#include "encoding/json_members.hpp"
#include "store/requests.hpp"

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace streamld {

struct sample_selection {
    std::vector<std::string> fields; // JSON Pointers. Without any, each event is a sample.
    std::vector<std::string> labels; // `key`, `stream` or JSON Pointers.
    std::optional<std::string> time_field;

    [[nodiscard]] std::size_t series_per_group() const noexcept {
        return fields.empty() ? 1 : fields.size();
    }
};

struct time_period {
    std::int64_t since_ms = std::numeric_limits<std::int64_t>::min();
    std::int64_t until_ms = std::numeric_limits<std::int64_t>::max(); // Exclusive.

    /// The times from `first_ms` to `last_ms` include both ends.
    [[nodiscard]] bool contains(std::int64_t first_ms, std::int64_t last_ms) const noexcept {
        return first_ms >= since_ms && last_ms < until_ms;
    }

    [[nodiscard]] bool overlaps(std::int64_t first_ms, std::int64_t last_ms) const noexcept {
        return last_ms >= since_ms && first_ms < until_ms;
    }
};

struct event_samples {
    struct field_value {
        std::size_t field = 0;
        std::optional<double> value; // Empty for null.
    };

    std::optional<std::int64_t> time_ms;
    std::vector<field_value> values;
    std::string labels; // A JSON object.
};

class sample_extractor {
public:
    /// `selection` must outlive the extractor.
    explicit sample_extractor(const sample_selection& selection);

    /// Overwrites `found`. Returns false if the event has no sample, or a time outside the period.
    bool extract(
        const time_period& period,
        std::string_view stream,
        const store::event_view& event,
        event_samples& found
    );

private:
    [[nodiscard]] std::optional<std::int64_t> time_ms_of(const store::event_view& event) const;
    void write_labels(std::string& out, std::string_view stream, std::string_view key) const;

    const sample_selection& selection_;
    pointer_set pointers_;
    // These are indexes into pointers_. Those of the labels `key` and `stream` are not used.
    std::vector<std::size_t> fields_;
    std::vector<std::size_t> labels_;
    std::size_t time_ = 0;
    bool is_time_a_year_ = false;
};

} // namespace streamld
