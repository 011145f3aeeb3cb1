#include "store/common/restore_cause.hpp"

#include <string>

namespace streamld::store {

namespace {

// Boost gives error_category a protected destructor, so nothing is deleted through the base class.
// NOLINTNEXTLINE(cppcoreguidelines-virtual-class-destructor)
class restore_category final : public boost::system::error_category {
public:
    [[nodiscard]] const char* name() const noexcept override { return "streamld.restore"; }

    [[nodiscard]] std::string message(int value) const override {
        switch (static_cast<restore_cause>(value)) {
        case restore_cause::event_missing:
            return "an event that a gateway has seen is missing or was replaced";
        case restore_cause::store_copied:
            return "the store is a copy; before you start a gateway on a complete copy, run "
                   "`streamld restore --keep-epochs STORE` to avoid the gap";
        case restore_cause::timeline_changed:
            return "the server is on a new timeline, as after a failover or point-in-time recovery";
        case restore_cause::epochs_changed:
            return "the stored epochs changed, as after `streamld restore` or when another gateway "
                   "detects a restore";
        case restore_cause::journal_shortened:
            return "the journal ends before a position that this gateway has seen";
        case restore_cause::tables_recreated:
            return "the tables were recreated, as when a dump is loaded";
        case restore_cause::sequence_reused:
            return "the database assigned a sequence number for the second time";
        }
        return "unknown cause";
    }
};

} // namespace

boost::system::error_code make_error_code(restore_cause cause) noexcept {
    static const restore_category category;
    return {static_cast<int>(cause), category};
}

} // namespace streamld::store
