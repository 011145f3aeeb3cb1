#include "store/sqlite/capture/load.hpp"

#include "store/sqlite/capture/script.hpp"
#include "store/sqlite/capture/state.hpp"

#include <thread>

namespace streamld::store::sqlite {

namespace {

// A load writes only in the first part of each period. The periods follow the machine's clock, so
// that concurrent loads pause together. SQLite's default busy handler, which at first retries at
// least every 25 ms, then always finds a pause.
using load_period = std::chrono::duration<std::int64_t, std::ratio<80, 1000>>;
constexpr std::chrono::milliseconds load_batch_time{40};

class capture_loader {
public:
    capture_loader(connection& db, const capture_plan& plan, const capture_options& options)
        : db_(db), script_(db, plan), options_(options), generation_(healthy_generation()) {}

    /// Saves the rows of `find` in streamld_difference, and runs `publish` with the rowid of each.
    void publish_each(const std::string& find, const std::string& publish) {
        report(options_.watch, {});
        db_.execute(script_.fill("CREATE TEMP TABLE streamld_difference AS " + find).c_str());
        const auto count = db_.integer_of("SELECT count(*) FROM streamld_difference");
        statement publish_one(db_, script_.fill(publish));
        for (std::int64_t done = 0; done < count;) {
            if (done > 0)
                std::this_thread::sleep_until(std::chrono::ceil<load_period>(clock::now()));
            begin();
            const auto end = std::chrono::floor<load_period>(clock::now()) + load_batch_time;
            do
                publish_one.bind(1, ++done).run();
            while (done < count && clock::now() < end);
            db_.execute("COMMIT");
            report(
                options_.watch,
                {static_cast<std::uint64_t>(done), static_cast<std::uint64_t>(count)}
            );
        }
        db_.execute("DROP TABLE temp.streamld_difference");
    }

    void finish() {
        constexpr const char* sql =
            "DELETE FROM streamld_capture_stale WHERE stream = {stream} AND is_repairing; COMMIT";
        begin();
        db_.execute(script_.fill(sql).c_str());
    }

private:
    using clock = std::chrono::steady_clock;

    std::int64_t healthy_generation() { return db_.integer_of(script_.fill("{generation}")); }

    void begin() {
        if (options_.stop.stop_requested()) throw error(errc::closed);
        db_.execute("BEGIN IMMEDIATE");
        const std::string stamp = read_capture_stamp(db_);
        if (std::exchange(stamp_, stamp) == stamp) return;
        if (generation_ == 0 || healthy_generation() != generation_) throw capture_changed();
    }

    connection& db_;
    capture_script script_;
    const capture_options& options_;
    std::int64_t generation_;
    std::string stamp_;
};

} // namespace

void load_capture(connection& db, const capture_plan& plan, const capture_options& options) {
    capture_loader loader(db, plan, options);
    loader.publish_each("{find_removed}", "{publish_removed}");
    loader.publish_each("{find_changed}", "{publish_changed}");
    loader.finish();
}

} // namespace streamld::store::sqlite
