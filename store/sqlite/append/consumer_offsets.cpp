#include "store/sqlite/append/consumer_offsets.hpp"

#include "store/common/refusals.hpp"
#include "store/sqlite/consumer_table.hpp"

#include <algorithm>

namespace streamld::store::sqlite {

offset_t
saved_offset(write_transaction& tx, const std::string& stream, const std::string& consumer) {
    return find_consumer(tx.database(), tx.existing(stream).row.id, consumer).value_or(0);
}

save_outcome save_offset(
    write_transaction& tx,
    const std::string& stream,
    const std::string& consumer,
    offset_t offset,
    const std::string& epoch
) {
    if (!epoch.empty() && tx.streams().find(stream) == nullptr) throw another_epoch(std::nullopt);
    const cached_stream& found = tx.existing(stream);
    if (!epoch.empty() && epoch != found.row.info.bounds.epoch) throw another_epoch(found.head());
    if (offset > found.head()) throw beyond_head(found.head());
    const offset_t saved = saved_offset(tx, stream, consumer);
    // Saving 0 also registers the consumer, so that a guarded trim waits for it.
    save_consumer(tx.database(), found.row.id, consumer, offset);
    return {.offset = std::max(saved, offset), .advanced = offset > saved};
}

void rewind_consumer(
    write_transaction& tx, const std::string& stream, const consumer_offset& wanted
) {
    constexpr const char* sql =
        "UPDATE streamld_consumer SET saved = ?3 WHERE stream = ?1 AND name = ?2 AND saved > ?3";
    if (const auto* const found = tx.streams().find(stream))
        tx.database().run(sql, found->row.id, wanted.consumer, wanted.offset);
}

void forget_consumer(
    write_transaction& tx, const std::string& stream, const std::string& consumer
) {
    constexpr const char* sql = "DELETE FROM streamld_consumer WHERE stream = ?1 AND name = ?2";
    tx.database().run(sql, tx.existing(stream).row.id, consumer);
}

} // namespace streamld::store::sqlite
