#pragma once
// The operations on a consumer's offset, which must see the transaction's own publishes.

#include "store/sqlite/append/write_transaction.hpp"

namespace streamld::store::sqlite {

offset_t
saved_offset(write_transaction& tx, const std::string& stream, const std::string& consumer);
save_outcome save_offset(
    write_transaction& tx,
    const std::string& stream,
    const std::string& consumer,
    offset_t offset,
    const std::string& epoch
);
void rewind_consumer(
    write_transaction& tx, const std::string& stream, const consumer_offset& wanted
);
void forget_consumer(write_transaction& tx, const std::string& stream, const std::string& consumer);

} // namespace streamld::store::sqlite
