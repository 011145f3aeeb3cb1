// The load generator and the limits of `./dev bench`. `streamld_bench` alone lists its commands.
#include "bench/workloads.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <exception>

namespace {

using streamld::bench::options;

struct command {
    const char* name;
    void (*run)(options&);
    const char* usage;
};

constexpr std::array commands{
    command{
        "fanout",
        streamld::bench::run_fanout,
        "--readers N --in-flight K --warmup S [--after N] [--epoll] [--tls [--http2-streams N]]"},
    command{
        "streams",
        streamld::bench::run_streams,
        "--streams N --connections N --warmup S [--warmup-events N] [--tls] [--tokens FILE]"},
    command{
        "publish",
        streamld::bench::run_publish,
        "--connections N --streams N --batch LINES --warmup S [--warmup-events N]"},
    command{"fill", streamld::bench::run_fill, "--events N [--batch LINES] [--depth N]"},
    command{
        "sow", streamld::bench::run_sow, "--store FILE --first N --count N: streams by plain SQL"},
    command{"replay", streamld::bench::run_replay, "--events N, of a stream that was filled"},
    command{
        "replay-crowd",
        streamld::bench::run_replay_crowd,
        "--events N --readers N --check-every N [--save FILE]"},
    command{
        "paced",
        streamld::bench::run_paced,
        "--readers N --rate N --warmup S [--other-rate N] [--url POSTGRES]"},
    command{"wake", streamld::bench::run_wake, "--store FILE --count N --idle S"},
    command{"idle", streamld::bench::run_idle, "--readers N [--tls [--http2-streams N]]"},
    command{"storm", streamld::bench::run_storm, "--readers N --behind N --wave N"},
    command{"bare", streamld::bench::run_bare_server, "--port N --sending each|together|uring"},
    command{"append", streamld::bench::run_append_server, "--port N --file NEW_FILE"},
    command{"sqlite-commit", streamld::bench::run_sqlite_commit, "--dir FOLDER --rows N"},
    command{"sqlite-scan", streamld::bench::run_sqlite_scan, "--store FILE --stream NAME"},
    command{"inotify", streamld::bench::run_inotify, "--dir FOLDER --count N --watcher-cpu N"},
    command{"postgres-pipeline", streamld::bench::run_postgres_pipeline, "--url URL --rows N"},
};

constexpr auto common =
    R"(
Common options: --port N [--host 127.0.0.x] --pid SERVER[,SERVER] --stream NAME --bytes N
    --seconds S --cpu CORE --protocol P, one of websocket, sse, ndjson, redis, redis-stream, nats,
    jetstream, mqtt, ntfy-websocket and ntfy-sse. Each command prints one line of JSON.)";

int usage() {
    for (const auto& one : commands)
        std::fprintf(stderr, "%-18s %s\n", one.name, one.usage);
    std::fprintf(stderr, "%s\n", common);
    return 2;
}

} // namespace

int main(int count, char** arguments) {
    if (count < 2) return usage();
    const std::string_view name = arguments[1];
    const auto* found = std::ranges::find(commands, name, &command::name);
    if (found == commands.end()) return usage();
    try {
        options given({arguments + 2, arguments + count});
        found->run(given);
        return 0;
    } catch (const std::exception& error) {
        std::fprintf(stderr, "streamld_bench %s: %s\n", found->name, error.what());
        return 1;
    }
}
