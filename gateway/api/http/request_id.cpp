#include "api/http/request_id.hpp"

#include "base/ascii.hpp"

#include <array>
#include <cstdint>
#include <cstdio>
#include <random>

namespace streamld::api {

namespace {

constexpr std::size_t id_bytes_max = 128;

bool is_clean_id(std::string_view id) noexcept {
    return !id.empty() && id.size() <= id_bytes_max && is_alphanumeric_or("-_.:=+/@", id);
}

std::string new_id() {
    thread_local std::mt19937_64 random{std::random_device{}()};
    std::array<char, 17> digits{};
    std::snprintf(
        digits.data(), digits.size(), "%016llx", static_cast<unsigned long long>(random())
    );
    return digits.data();
}

} // namespace

std::string request_id_of(const net::request& head) {
    const auto given = head.find("X-Request-Id");
    return given && is_clean_id(*given) ? std::string{*given} : new_id();
}

std::string_view trace_id_of(const net::request& head) noexcept {
    // version-trace-parent-flags: 00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01
    constexpr std::size_t begin = 3;
    constexpr std::size_t digits = 32;
    constexpr std::size_t least_bytes = 55;
    const std::string_view given = head.find("traceparent").value_or("");
    if (given.size() < least_bytes || given[2] != '-' || given[begin + digits] != '-') return {};
    const std::string_view trace = given.substr(begin, digits);
    const bool is_null = trace.find_first_not_of('0') == std::string_view::npos;
    return is_lower_hex(trace) && !is_null ? trace : std::string_view{};
}

} // namespace streamld::api
