#pragma once
// The thread that makes a gateway a mirror: it asks upstream, stores the answer and asks again, and
// outlasts every failure of either side. A job for threaded_service.

#include "config/config.hpp"
#include "mirror/copier.hpp"
#include "mirror/token_check.hpp"
#include "mirror/upstream.hpp"
#include "server/threaded_service.hpp"

namespace streamld::app {

class mirror_thread {
public:
    mirror_thread(const config& settings, mirror::store_links links);

    void run(const std::stop_token& stop);

    [[nodiscard]] std::string metrics(const metrics_filter&) const { return status_.metrics(); }

    [[nodiscard]] const mirror::status& status() const noexcept { return status_; }

private:
    void copy_once(const std::stop_token& stop);
    [[nodiscard]] mirror::answer ask(const mirror::question& asked, const std::stop_token& stop);
    void take(mirror::answer given);
    void salvage(const std::string& received);
    void recover(const std::string& cause, bool was_cut, const std::stop_token& stop);

    const mirror::settings settings_;
    mirror::status status_;
    mirror::local_store here_;
    mirror::copier copier_;
    mirror::token_check token_check_;
    std::optional<http_client::connection> upstream_;
    int failures_ = 0;              // In a row.
    bool is_link_unstable_ = false; // The last failure cut an answer.
    bool is_rejected_ = false;      // The upstream has accepted no request since it rejected one.
    std::string told_cause_;
    bool must_log_connection_ = true;
    std::chrono::steady_clock::time_point told_at_;
};

} // namespace streamld::app
