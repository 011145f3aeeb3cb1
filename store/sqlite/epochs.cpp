#include "store/sqlite/epochs.hpp"

#include "store/common/epoch.hpp"
#include "store/sqlite/queries.hpp"

#include <algorithm>

namespace streamld::store::sqlite {

std::int64_t renew_epochs(connection& db, std::int64_t newest_known) {
    const std::int64_t newest = std::max(newest_known, db.integer_of(queries::newest_change));
    const std::int64_t first = (life_of(newest) + 1) << life_bits;
    db.execute("SAVEPOINT renewal"); // Both or none, also outside a transaction.
    statement(db, queries::renew_journal).bind(1, first).run();
    statement renew(db, queries::renew_epochs);
    renew.bind_text(1, renewed_epoch_prefix).bind(2, first).run();
    db.execute("RELEASE renewal");
    return first;
}

} // namespace streamld::store::sqlite
