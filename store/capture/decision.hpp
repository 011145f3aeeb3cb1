#pragma once
// Decides whether an existing capture is live, can be repaired, or needs an operator
// (docs/reference/capture.md). The command and the gateways both ask this function, with the facts
// that the engine has reported. Pure; any thread.

#include "store/capture/plan.hpp"

#include <optional>

namespace streamld::store {

struct capture_facts {
    capture_record record;
    capture_status status; // Empty after a removal.
    /// The table, the streams, and what the operator's options have set.
    capture_plan plan;
    bool is_operator = false;
    target_stream target;
    bool is_table_empty = false;
    bool has_published_rows = false;
    std::string invalid_condition; // A remembered one that its column's type no longer allows.
    std::optional<row_comparison> rows;
    std::optional<std::vector<column_match>> swaps;
};

enum class capture_verdict {
    live, // At most the triggers need an update.
    repair,
    needs_operator,
};

struct capture_decision {
    capture_verdict verdict = capture_verdict::live;
    /// The facts' plan, completed with the columns and conditions that may be published.
    capture_plan plan;
    /// If set, the verdict is provisional. Compare the plan's rows, and ask again.
    std::optional<comparison_depth> needed_comparison;
    std::string reason; // Why an operator must act, and how.
    /// A column may have been replaced. Later writes can conceal that, so it must be recorded.
    bool suspects_columns = false;
    /// If there are any, the verdict is provisional. Find their swaps, and ask again.
    std::vector<std::string> unchecked_hidden_columns;
};

[[nodiscard]] capture_decision decide_capture(const capture_facts& facts);

} // namespace streamld::store
