#pragma once
// All that chance decides about one run, drawn before it begins. A step that finds nothing to do
// is passed over, so a plan with steps left out is a plan, too. Values.

#include <cstddef>
#include <cstdint>
#include <iosfwd>
#include <vector>

namespace streamld::simulation {

enum class verb {
    // The shards and the clock.
    run_one,
    run_all,
    settle,
    pass_time,
    rest,
    drain,
    restart,
    exhaust_memory,
    free_memory,
    expire_caches,
    // The calls of the store.
    publish,
    commit,
    fail_commit,
    read,
    fail_read,
    answer,
    serve,
    begin_outage,
    end_outage,
    // What else changes the store.
    commit_elsewhere,
    create,
    trim,
    close,
    expire,
    back_up,
    restore,
    break_capture,
    repair_capture,
    // What the store says unasked.
    tell,
    lose_hint,
    delay_hint,
    double_hint,
    look_at_all,
    conceal, // Breaks the engine's contract, to test the simulation itself. Never drawn.
    // The readers.
    connect,
    disconnect,
    expire_token,
    stall,
    take_batch,
    unstall,
    ask_position,
};

/// One number that holds several choices, as its digits.
class choices {
public:
    explicit choices(std::uint32_t number) noexcept : left_(number) {}

    unsigned below(unsigned end) noexcept {
        const unsigned digit = left_ % end;
        left_ /= end;
        return digit;
    }

    /// Never for the number 0, which is the plainest form of each step.
    bool is_one_in(unsigned cases) noexcept { return below(cases) == cases - 1; }

private:
    std::uint32_t left_;
};

struct plan_step {
    verb what = verb::settle;
    unsigned who = 0;      // Which shard, stream, reader or call, modulo their number.
    std::uint32_t how = 0; // Choices.
};

struct plan {
    std::uint32_t limits = 0; // Choices: the number of shards, the sizes, and the memory rules.
    std::vector<plan_step> steps;
};

/// The same on every machine. A shorter plan of a seed is the beginning of a longer one.
[[nodiscard]] plan draw_plan(std::uint32_t seed, std::size_t steps);

std::ostream& operator<<(std::ostream& out, const plan_step& one);
std::ostream& operator<<(std::ostream& out, const plan& whole);

/// Reads what `<<` writes; lines that begin with `#` are comments. Throws std::invalid_argument.
[[nodiscard]] plan read_plan(std::istream& in);

} // namespace streamld::simulation
