#pragma once
// The column created_at of streamld_stream, which says two things: the second in which the stream
// was made, and whether it has ended. With the end it becomes half a second later, and so a
// floating-point number. Older programs read the whole second as before, a copy that any tool makes
// of the rows keeps the mark, and a reader has it with the row. See additions/0004_closing.sql.

#include "store/sqlite/file/connection.hpp"

namespace streamld::store::sqlite {

[[nodiscard]] inline bool has_end_mark(const statement& row, int created_at) noexcept {
    return row.is_real(created_at);
}

} // namespace streamld::store::sqlite
