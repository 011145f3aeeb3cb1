#include "store/common/write_health.hpp"

#include <utility>

namespace streamld::store {

namespace {

constexpr std::chrono::seconds health_memory{1};

} // namespace

void write_health::good() noexcept {
    note(nullptr);
    trouble_.clear();
}

void write_health::bad(const error& fault, std::string_view what) noexcept {
    note(std::make_exception_ptr(error(fault.which(), fault.detail(), fault.head())));
    trouble_.raise(fault, what);
}

bool write_health::is_known_good() const {
    std::exception_ptr fault;
    {
        const std::lock_guard lock(mutex_);
        if (std::chrono::steady_clock::now() - at_ >= health_memory) return false;
        fault = fault_;
    }
    if (fault) std::rethrow_exception(fault);
    return true;
}

bool write_health::is_failing() const {
    const std::lock_guard lock(mutex_);
    return fault_ != nullptr;
}

void write_health::note(std::exception_ptr fault) noexcept {
    const std::lock_guard lock(mutex_);
    at_ = std::chrono::steady_clock::now();
    fault_ = std::move(fault);
}

} // namespace streamld::store
