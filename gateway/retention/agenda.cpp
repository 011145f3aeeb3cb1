#include "retention/agenda.hpp"

#include "retention/decision.hpp"

namespace streamld::retention {

void agenda::add(const std::string& stream, std::int64_t at) {
    if (at == never) return;
    auto& [name, due_at] = *by_name_.try_emplace(stream, never).first;
    if (due_at <= at) return;
    by_time_.erase({due_at, name});
    due_at = at;
    by_time_.emplace(at, name);
}

std::vector<std::string> agenda::take_due(std::int64_t now, std::size_t most) {
    std::vector<std::string> due;
    while (due.size() < most && next_at() <= now) {
        due.emplace_back(by_time_.begin()->second);
        by_time_.erase(by_time_.begin());
        by_name_.erase(due.back());
    }
    return due;
}

std::int64_t agenda::next_at() const noexcept {
    return by_time_.empty() ? never : by_time_.begin()->first;
}

} // namespace streamld::retention
