#include "store/sqlite/file/next_checkpoint.hpp"

namespace streamld::store::sqlite {

checkpoint_kind next_checkpoint(const log_state& log, const log_limits& limits) noexcept {
    if (!log.used) {
        // A plain copy of a quiet database must have every commit.
        if (log.has_resting_pages) return checkpoint_kind::passive;
        // Others write, too, so an idle log is looked at; but one that rests is left alone.
        const bool may_rest = log.size <= limits.small || log.size == log.settled_size;
        return log.is_idle && may_rest ? checkpoint_kind::none : checkpoint_kind::passive;
    }
    const bool is_left_over = log.is_idle && log.size > limits.kept;
    if (is_left_over || log.size > limits.longest / 2) return checkpoint_kind::truncate;
    return *log.used > limits.kept ? checkpoint_kind::restart : checkpoint_kind::none;
}

} // namespace streamld::store::sqlite
