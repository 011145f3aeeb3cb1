#include "simulation/plan.hpp"

#include <algorithm>
#include <random>
#include <sstream>
#include <stdexcept>
#include <string>
#include <string_view>

namespace streamld::simulation {

namespace {

constexpr std::size_t steps_a_phase = 500;
constexpr unsigned who_end = 20;
constexpr std::uint32_t how_end = 100'000;

struct verb_row {
    verb what;
    std::string_view name;
    unsigned weight;
    bool is_needed = false; // Without it a phase would stand still.
};

constexpr verb_row verb_rows[] = {
    {verb::run_one, "run_one", 100, true},
    {verb::run_all, "run_all", 200, true},
    {verb::settle, "settle", 5},
    {verb::pass_time, "pass_time", 20, true},
    {verb::rest, "rest", 5, true},
    {verb::drain, "drain", 1},
    {verb::restart, "restart", 15, true},
    {verb::exhaust_memory, "exhaust_memory", 4},
    {verb::free_memory, "free_memory", 10, true},
    {verb::expire_caches, "expire_caches", 10},
    {verb::publish, "publish", 40},
    {verb::commit, "commit", 30, true},
    {verb::fail_commit, "fail_commit", 3},
    {verb::read, "read", 70, true},
    {verb::fail_read, "fail_read", 6},
    {verb::answer, "answer", 50, true},
    {verb::serve, "serve", 100},
    {verb::begin_outage, "begin_outage", 1},
    {verb::end_outage, "end_outage", 8, true},
    {verb::commit_elsewhere, "commit_elsewhere", 40},
    {verb::create, "create", 3},
    {verb::trim, "trim", 15},
    {verb::close, "close", 2},
    {verb::expire, "expire", 6},
    {verb::back_up, "back_up", 2},
    {verb::restore, "restore", 2},
    {verb::break_capture, "break_capture", 5},
    {verb::repair_capture, "repair_capture", 12},
    {verb::tell, "tell", 70, true},
    {verb::lose_hint, "lose_hint", 6},
    {verb::delay_hint, "delay_hint", 8},
    {verb::double_hint, "double_hint", 8},
    {verb::look_at_all, "look_at_all", 2},
    {verb::conceal, "conceal", 0},
    {verb::connect, "connect", 80, true},
    {verb::disconnect, "disconnect", 25},
    {verb::expire_token, "expire_token", 5},
    {verb::stall, "stall", 20},
    {verb::take_batch, "take_batch", 15},
    {verb::unstall, "unstall", 10},
    {verb::ask_position, "ask_position", 10},
};

/// Each verb as often as it is likely in one phase. Some are left out and some abound, since one
/// happening often mends what another has broken.
std::vector<verb> fill_urn(std::mt19937& random) {
    constexpr unsigned factors[] = {0, 1, 1, 3};
    std::vector<verb> urn;
    for (const verb_row& row : verb_rows) {
        const unsigned factor = factors[random() % std::size(factors)];
        urn.insert(urn.end(), row.weight * std::max(factor, row.is_needed ? 1U : 0U), row.what);
    }
    return urn;
}

bool read_line(const std::string& line, plan& into) {
    std::istringstream words(line);
    std::string name;
    words >> name;
    if (name == "limits") return words >> into.limits && words.eof();
    const verb_row* const row = std::ranges::find(verb_rows, name, &verb_row::name);
    if (row == std::end(verb_rows)) return false;
    plan_step& one = into.steps.emplace_back();
    one.what = row->what;
    return words >> one.who >> one.how && words.eof();
}

} // namespace

plan draw_plan(std::uint32_t seed, std::size_t steps) {
    // The standard fixes this generator's numbers, but not those of its distributions.
    std::mt19937 random(seed);
    plan drawn;
    drawn.limits = static_cast<std::uint32_t>(random());
    std::vector<verb> urn;
    while (drawn.steps.size() < steps) {
        if (drawn.steps.size() % steps_a_phase == 0) urn = fill_urn(random);
        plan_step& one = drawn.steps.emplace_back();
        one.what = urn[random() % urn.size()];
        one.who = random() % who_end;
        one.how = random() % how_end;
    }
    return drawn;
}

std::ostream& operator<<(std::ostream& out, const plan_step& one) {
    const verb_row* const row = std::ranges::find(verb_rows, one.what, &verb_row::what);
    return out << row->name << ' ' << one.who << ' ' << one.how;
}

std::ostream& operator<<(std::ostream& out, const plan& whole) {
    out << "limits " << whole.limits << '\n';
    for (const plan_step& one : whole.steps)
        out << one << '\n';
    return out;
}

plan read_plan(std::istream& in) {
    plan whole;
    for (std::string line; std::getline(in, line);)
        if (!line.empty() && !line.starts_with('#') && !read_line(line, whole))
            throw std::invalid_argument("this is no line of a plan: " + line);
    return whole;
}

} // namespace streamld::simulation
