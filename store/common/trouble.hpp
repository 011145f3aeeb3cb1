#pragma once
// Tells the observer of background trouble when it begins and when it ends, and now and then while
// it lasts, if that is asked for. One thread each.

#include "store/engine.hpp"

#include <chrono>
#include <optional>
#include <string>

namespace streamld::store {

class trouble_report {
public:
    /// `recovery` is the message for the end, and must be a literal.
    /// `reminder`: how long a trouble that is raised again and again stays without another word.
    /// Empty: for ever.
    trouble_report(
        store_observer& observer,
        const char* recovery,
        std::optional<std::chrono::milliseconds> reminder = {}
    ) noexcept
        : observer_(&observer), recovery_(recovery), reminder_(reminder) {}

    void raise(const error& fault) noexcept { raise(fault, fault.detail()); }

    /// `what`: words for the log, where it may have more than clients are told.
    void raise(const error& fault, std::string_view what) noexcept {
        const auto now = std::chrono::steady_clock::now();
        const bool is_known = current_ == fault.code();
        if (is_known && !(reminder_ && now - told_at_ >= *reminder_)) return;
        if (!current_.failed()) began_at_ = now;
        current_ = fault.code();
        told_at_ = now;
        std::string words{what};
        const auto lasted = std::chrono::duration_cast<std::chrono::seconds>(now - began_at_);
        if (is_known) words += "; this has lasted " + std::to_string(lasted.count()) + " s";
        observer_->trouble(current_, words);
    }

    void clear() noexcept {
        if (!current_.failed()) return;
        current_ = {};
        observer_->trouble(current_, recovery_);
    }

private:
    store_observer* observer_;
    const char* recovery_;
    std::optional<std::chrono::milliseconds> reminder_;
    boost::system::error_code current_;
    std::chrono::steady_clock::time_point began_at_{};
    std::chrono::steady_clock::time_point told_at_{};
};

} // namespace streamld::store
