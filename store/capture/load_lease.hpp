#pragma once
// Keeps other processes from repeating a load that is under way. A thread renews the lease on its
// own connection, because one step of a load can take longer than the lease. Loads are correct
// without it, so a failure to renew or release the lease is ignored.

#include "store/capture/database.hpp"
#include "store/common/heartbeat.hpp"

#include <functional>
#include <memory>

namespace streamld::store {

class load_lease {
public:
    using connector = std::function<std::unique_ptr<capture_database>(const capture_options&)>;

    /// Throws errc::busy if another process has the lease, unless `takes_over` is set. `db` must
    /// outlive this object.
    load_lease(capture_database& db, connector connect, const std::string& stream, bool takes_over);
    load_lease(const load_lease&) = delete;
    load_lease& operator=(const load_lease&) = delete;
    ~load_lease();

private:
    void renew(const std::stop_token& stop);

    capture_database& db_;
    connector connect_;
    load_claim lease_;
    std::unique_ptr<capture_database> renewing_db_; // Only for the thread.
    heartbeat renewer_;
};

} // namespace streamld::store
