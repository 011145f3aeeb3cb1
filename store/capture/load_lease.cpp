#include "store/capture/load_lease.hpp"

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
    renewer_.start(load_lease_renewal, [this](const std::stop_token& stop) { renew(stop); });
}

load_lease::~load_lease() {
    renewer_.stop();
    lease_.duration = {};
    try {
        db_.set_lease(lease_);
    } catch (const std::exception&) {
        // The lease expires instead.
    }
}

void load_lease::renew(const std::stop_token& stop) {
    try {
        if (!renewing_db_) renewing_db_ = connect_({.is_gateway = true, .stop = stop});
        renewing_db_->set_lease(lease_);
    } catch (const std::exception&) {
        renewing_db_.reset();
    }
}

} // namespace streamld::store
