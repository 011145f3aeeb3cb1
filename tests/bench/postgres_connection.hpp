// A connection to Postgres as any program would have one: no code of the store takes part.
#pragma once

#include <libpq-fe.h>

#include <memory>
#include <stdexcept>
#include <string>

namespace streamld::bench {

struct postgres_closer {
    void operator()(PGconn* connection) const { PQfinish(connection); }

    void operator()(PGresult* answer) const { PQclear(answer); }
};

using postgres_connection = std::unique_ptr<PGconn, postgres_closer>;
using postgres_answer = std::unique_ptr<PGresult, postgres_closer>;

inline void expect_success(PGconn* on, const postgres_answer& got) {
    const auto status = PQresultStatus(got.get());
    if (status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK)
        throw std::runtime_error(PQerrorMessage(on));
}

inline void execute(PGconn* on, const std::string& sql) {
    expect_success(on, postgres_answer(PQexec(on, sql.c_str())));
}

} // namespace streamld::bench
