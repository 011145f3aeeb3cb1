#pragma once
// What `streamld doctor` asks a gateway through the proxy before it. Each check blocks for its
// time, opens connections of its own and changes nothing there; so all may run beside each other.

#include "cli/doctor/finding.hpp"
#include "http_client/target.hpp"

#include <chrono>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace streamld::app::doctor {

/// How the first answer came.
struct first_contact {
    std::vector<finding> findings;
    std::string_view proxy;   // As cures_of() takes it.
    bool has_gateway = false; // Else the findings say why not, and there is nothing more to ask.
};

/// The way to the gateway: addresses, TLS, HTTP version.
[[nodiscard]] first_contact reach(const http_client::target& to);

/// What the gateway tells of itself and of a request as it arrived.
struct introduction {
    std::vector<finding> findings;
    std::string_view proxy; // The request can reveal a proxy that the first response did not name.
    bool is_admitted = false; // Else the findings say why not.
    std::chrono::milliseconds heartbeat{};
    std::uint64_t body_bytes_max = 0;
};

/// Headers, clock, and whether the gateway lets us in.
[[nodiscard]] introduction introduce(const http_client::target& to, std::string_view proxy);

struct patient {
    http_client::target at;
    std::string_view proxy;
    std::chrono::milliseconds heartbeat{};
    std::uint64_t body_bytes_max = 0;
};

/// Each is one question, answered within 18 s. `run` throws http_client::no_answer.
struct check {
    std::string_view name;
    finding (*run)(const patient& who);
};

[[nodiscard]] std::span<const check> all_checks() noexcept;

} // namespace streamld::app::doctor
