// What most workloads are told: where the server is and what to send.
#pragma once

#include "bench/dialect.hpp"
#include "bench/options.hpp"
#include "bench/socket.hpp"

#include <string>
#include <vector>

namespace streamld::bench {

struct setting {
    address server;
    std::vector<int> pids;
    const dialect& spoken;
    std::string stream;
    std::size_t payload_bytes;
    double seconds;
};

// --host --port --pid --protocol --stream --bytes --seconds; pins this process to --cpu.
setting read_setting(options& given);

// Also reads --tls and --http2-streams, for the workloads that support them.
setting read_setting_with_tls(options& given);

} // namespace streamld::bench
