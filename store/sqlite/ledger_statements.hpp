#pragma once
// The prepared statements of a ledger, for its three source files: ledger.cpp has the transaction
// and the rows of streams, ledger_publishing.cpp and ledger_removing.cpp the rules.

#include "store/sqlite/event_inserter.hpp"
#include "store/sqlite/queries.hpp"
#include "store/sqlite/write_transaction.hpp"

namespace streamld::store::sqlite {

struct ledger::prepared {
    explicit prepared(connection& db)
        : begin(db, "BEGIN IMMEDIATE"), commit(db, "COMMIT"),
          data_version(db, "PRAGMA data_version"), find_stream(db, queries::find_stream),
          update_stream(db, queries::update_stream), end_stream(db, queries::end_stream),
          update_horizon(db, queries::update_horizon), insert_events(db),
          find_consumer(db, queries::find_consumer), list_consumers(db, queries::list_consumers),
          save_consumer(db, queries::save_consumer), forget_consumer(db, queries::forget_consumer),
          find_idempotency(db, queries::find_idempotency),
          save_idempotency(db, queries::save_idempotency), touch_probe(db, queries::touch_probe),
          create_stream(db, queries::create_stream), past(db) {}

    statement begin, commit, data_version;
    statement find_stream, update_stream, end_stream, update_horizon;
    event_inserter insert_events;
    statement find_consumer, list_consumers, save_consumer, forget_consumer;
    statement find_idempotency, save_idempotency;
    statement touch_probe;
    late_statement create_stream;
    past_queries past;
};

} // namespace streamld::store::sqlite
