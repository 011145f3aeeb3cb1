#include "store/capture/load_lease.hpp"

#include <condition_variable>
#include <mutex>
#include <random>

namespace streamld::store {

namespace {

constexpr std::chrono::seconds load_lease_duration{6};
constexpr std::chrono::seconds load_lease_renewal{1};

} // namespace

load_lease::load_lease(
    capture_database& db, connector connect, const std::string& stream, bool takes_over
)
    : db_(db), connect_(std::move(connect)),
      lease_{stream, std::to_string(std::random_device{}()), load_lease_duration, takes_over} {
    if (!db_.set_lease(lease_)) throw error(errc::busy, "another process is loading the rows");
    lease_.takes_over = false;
    renewer_ = std::jthread([this](const std::stop_token& stop) { renew_until(stop); });
}

load_lease::~load_lease() {
    renewer_ = {};
    lease_.duration = {};
    try {
        db_.set_lease(lease_);
    } catch (const std::exception&) {
        // The lease expires instead.
    }
}

void load_lease::renew_until(const std::stop_token& stop) const {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any timer;
    std::unique_ptr<capture_database> db;
    while (!timer.wait_for(lock, stop, load_lease_renewal, [&stop] {
        return stop.stop_requested();
    })) {
        try {
            if (!db) db = connect_({.is_gateway = true, .stop = stop});
            db->set_lease(lease_);
        } catch (const std::exception&) {
            db.reset();
        }
    }
}

} // namespace streamld::store
