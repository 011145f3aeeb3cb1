// One function per command of the program; each prints one report.
#pragma once

#include "bench/options.hpp"

namespace streamld::bench {

void run_fanout(options& given);
void run_streams(options& given);
void run_publish(options& given);
void run_fill(options& given);
void run_sow(options& given);
void run_replay(options& given);
void run_replay_crowd(options& given);
void run_wake(options& given);
void run_paced(options& given);
void run_idle(options& given);
void run_storm(options& given);

// Servers and limits to compare with.
void run_bare_server(options& given);
void run_append_server(options& given);
void run_sqlite_commit(options& given);
void run_sqlite_scan(options& given);
void run_inotify(options& given);
void run_postgres_pipeline(options& given);

} // namespace streamld::bench
