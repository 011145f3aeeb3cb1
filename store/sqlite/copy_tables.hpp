#pragma once
// The changes that only a mirror's copies undergo (store/common/copy_marks.hpp), and the store's
// notes. Works on one connection, inside the caller's transaction.

#include "store/sqlite/life_tables.hpp"

namespace streamld::store::sqlite {

class copy_tables {
public:
    copy_tables(connection& db, life_tables& lives) noexcept;

    /// If the stream is a copy, makes it a local stream and returns its new epoch.
    [[nodiscard]] std::optional<std::string>
    promote(std::int64_t stream_id, const std::string& epoch);

    /// Gives the stream upstream's epoch. Its events stay.
    void adopt(std::int64_t stream_id, const stream_bounds& before, const std::string& epoch);

    /// Deletes the stream, which must exist, as if its head had been `head`. Its rule stays.
    void rewind(const std::string& stream, offset_t head);

    /// True if a promotion or an adoption was the stream's last change of epoch, from this one.
    [[nodiscard]] bool had_epoch(std::int64_t stream_id, const std::string& epoch);

    /// Empty if there is none.
    [[nodiscard]] std::string note(const std::string& key);
    void write_note(const std::string& key, const std::string& value);

private:
    connection& db_;
    life_tables& lives_;
    late_statement find_note_;
};

} // namespace streamld::store::sqlite
