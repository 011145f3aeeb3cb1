// The settings of a gateway that serves reads from a Postgres standby.

#include "config/table.hpp"

#include <chrono>

namespace streamld::app {

setting_group replica_settings() {
    return {
        "read replica",
        {
            flag_setting(
                "read-only",
                "Run as a read replica: serve reads from a Postgres hot standby, and reject all "
                "writes. See docs/operations/replicas.md.",
                [](auto& all) -> auto& { return all.store.postgres.is_read_only; }
            ),
            duration_setting(
                "replica-wait",
                "How long a read waits for a cursor, position or stream that the standby does not "
                "have yet. If the standby still lags after this time, the read fails with 503.",
                {std::chrono::seconds{1}, std::chrono::seconds{60}},
                [](auto& all) -> auto& { return all.hub.replica.wait; }
            ),
            duration_setting(
                "replica-max-lag",
                "A read replica reports that it is not ready while its standby lags by more than "
                "this. With 0, it stays ready regardless of the lag.",
                {std::chrono::seconds{0}, std::chrono::hours{24}},
                [](auto& all) -> auto& { return all.hub.replica.lag_max; }
            ),
        }};
}

} // namespace streamld::app
