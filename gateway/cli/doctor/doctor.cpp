#include "cli/doctor/doctor.hpp"

#include "cli/common/standard_streams.hpp"
#include "cli/common/target_options.hpp"
#include "cli/doctor/checks.hpp"
#include "cli/doctor/gateway_problems.hpp"
#include "cli/doctor/report.hpp"
#include "http_client/connection.hpp"

#include <algorithm>
#include <future>
#include <iostream>
#include <iterator>
#include <string>
#include <unistd.h>
#include <utility>
#include <vector>

namespace streamld::app {

namespace {

constexpr std::string_view doctor_help =
    "usage: streamld doctor URL [options]\n"
    "\n"
    "Tests a gateway through its reverse proxy. The command checks buffering, idle timeouts,\n"
    "compression, WebSocket, request headers, the body size limit, links, stream names with\n"
    "special characters, HTTP/2, the TLS certificate and the clock. For each problem, it\n"
    "suggests a fix, usually as configuration lines for nginx, Caddy, HAProxy, Apache httpd or\n"
    "Traefik. If the gateway is stopped, it checks that the proxy lets EventSource reconnect.\n"
    "\n"
    "It also lists the gateway's own problems, such as stale captures, with their remedies.\n"
    "\n"
    "The command changes nothing and takes about 17 seconds.\n"
    "\n"
    "arguments:\n"
    "  URL  the address that clients use, including any path: https://events.example/live\n"
    "\n"
    "examples:\n"
    "  streamld doctor https://events.example\n"
    "  streamld doctor https://localhost:8443 --ca docker/tls/certificate.pem\n"
    "\n"
    "options:\n"
    "  --token-file FILE  send the first word of this file as the token, which needs a\n"
    "                     subscribe permission (default: the token in STREAMLD_TOKEN)\n"
    "  --ca FILE          trust these CA certificates (PEM) instead of the system's\n"
    "  --json             print the results as JSON\n"
    "\n"
    "exit status: 0 no check failed, 1 a check failed, 2 invalid usage\n";

struct examination {
    std::string_view proxy;
    std::vector<doctor::finding> findings;

    void add(std::vector<doctor::finding> more) {
        std::ranges::move(more, std::back_inserter(findings));
    }
};

doctor::finding finding_of(const doctor::check& one, const doctor::patient& who) {
    doctor::finding found;
    try {
        found = one.run(who);
    } catch (const http_client::no_answer& fault) {
        found.is = doctor::verdict::fault;
        found.text = fault.what();
    }
    found.check = one.name;
    return found;
}

/// All beside each other, since one takes nearly all of the time.
std::vector<doctor::finding> run_checks(const doctor::patient& who) {
    std::vector<std::future<doctor::finding>> running;
    for (const doctor::check& one : doctor::all_checks())
        running.push_back(std::async(std::launch::async, [&one, &who] {
            return finding_of(one, who);
        }));
    auto problems = doctor::find_gateway_problems(who.at);
    std::vector<doctor::finding> findings;
    for (auto& one : running)
        findings.push_back(one.get());
    std::ranges::move(problems, std::back_inserter(findings));
    return findings;
}

examination examine(const http_client::target& at) {
    examination result;
    doctor::first_contact contact = doctor::reach(at);
    result.proxy = contact.proxy;
    result.add(std::move(contact.findings));
    if (!contact.has_gateway) return result;
    doctor::introduction said = doctor::introduce(at, contact.proxy);
    result.proxy = said.proxy;
    result.add(std::move(said.findings));
    if (said.is_admitted)
        result.add(run_checks({at, said.proxy, said.heartbeat, said.body_bytes_max}));
    return result;
}

int examine_and_report(const http_client::target& at, bool is_json) {
    if (::isatty(STDERR_FILENO) == 1)
        std::cerr << "Testing " << at.name() << "; this takes about 17 seconds ...\n";
    const examination result = examine(at);
    if (is_json) {
        set_machine_readable_output();
        std::cout << doctor::json_report(at.name(), result.proxy, result.findings);
    } else {
        // The report has colours, so it escapes the findings itself.
        const bool has_colours = ::isatty(STDOUT_FILENO) == 1;
        write_unescaped(standard_stream::output, doctor::text_report(result.findings, has_colours));
    }
    const bool has_fault =
        std::ranges::count(result.findings, doctor::verdict::fault, &doctor::finding::is) > 0;
    return has_fault ? exit_failed : exit_done;
}

int run_doctor(invocation call) {
    if (call.operands.size() + call.values.count("url") != 1)
        throw usage_error("give exactly one URL, such as https://events.example");
    call.values.try_emplace("url", call.operands);
    return examine_and_report(read_target(call), call.has("json"));
}

} // namespace

command doctor_command() {
    return {
        .name = "doctor",
        .synopsis = "URL",
        .summary = "test a gateway and its proxy, and suggest fixes",
        .help = std::string(doctor_help),
        .options = {"url", "ca", "token-file"},
        .flags = {"json"},
        .run = &run_doctor,
    };
}

} // namespace streamld::app
