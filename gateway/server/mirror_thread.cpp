#include "server/mirror_thread.hpp"

#include "base/log.hpp"

#include <random>

namespace streamld::app {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t idle_answer_bytes_max = 2048; // A longer answer probably has news.

/// Another gateway of this store, or a rule, has changed a copy meanwhile.
bool is_lost_race(const store::error& fault) {
    return fault.which() == store::errc::precondition ||
           fault.which() == store::errc::unknown_stream;
}

/// Up to about 3 s, and by chance, so that many mirrors do not return at the same moment.
void pause_after(int failures, const std::stop_token& stop) {
    const int longest = 50 << std::min(failures, 6);
    std::random_device chance;
    const std::chrono::milliseconds time(std::uniform_int_distribution(longest / 2, longest)(chance)
    );
    sleep_unless_stopped(stop, time);
}

} // namespace

mirror_thread::mirror_thread(const config& settings, mirror::store_links links)
    : settings_(settings.mirror),
      status_(settings.hub.mirrored.patterns, settings.credentials.revocations),
      here_(std::move(links)), copier_(
                                   here_,
                                   status_,
                                   settings.hub.mirrored.patterns,
                                   settings_.survey,
                                   settings.credentials.revocations
                               ),
      token_check_(settings.hub.mirrored.patterns),
      upstream_(std::in_place, mirror::upstream_of(settings_)) {
    // This precedes the first reader, to whom a complete copy would otherwise appear stale.
    try {
        copier_.load();
    } catch (const store::error&) { // run() tries again, and logs the error.
        here_.disconnect();
        copier_.resume(false);
    }
}

void mirror_thread::run(const std::stop_token& stop) {
    while (!stop.stop_requested()) {
        try {
            copy_once(stop);
        } catch (const store::error& fault) {
            if (is_lost_race(fault)) {
                pause_after(0, stop);
                continue;
            }
            here_.disconnect();
            recover("this gateway's store: " + fault.detail(), false, stop);
        } catch (const mirror::broken_link& fault) {
            recover(fault.what(), !fault.received->empty(), stop);
        } catch (const mirror::rejection& fault) {
            recover(fault.what(), false, stop);
            is_rejected_ = true;
        } catch (const std::exception& fault) {
            recover(fault.what(), false, stop);
        }
    }
    here_.disconnect();
}

void mirror_thread::copy_once(const std::stop_token& stop) {
    const mirror::question& asked = copier_.next_question();
    const std::uint64_t copied = status_.events;
    take(ask(asked, stop));
    // Behind, and no step further: that shows no working store, and must not become a busy loop.
    if (status_.events == copied && status_.lag > 0) return pause_after(0, stop);
    failures_ = 0;
    // A link that keeps breaking is reported once a minute, not at every break.
    if (!is_link_unstable_) told_cause_.clear();
    status_.is_connected = true;
    if (std::exchange(must_log_connection_, false))
        log::write(log::level::info, "mirror", "connected", {{"upstream", settings_.upstream}});
}

mirror::answer mirror_thread::ask(const mirror::question& asked, const std::stop_token& stop) {
    // The requests of a token that lacks only the revocations succeed, but it may have been
    // replaced.
    if (upstream_ && status_.revocations == mirror::revocation_copy_state::denied &&
        mirror::upstream_of(settings_).token != upstream_->where().token)
        upstream_.reset();
    if (!upstream_) upstream_.emplace(mirror::upstream_of(settings_));
    mirror::transfer_watch watch;
    watch.is_stopped = [&stop] { return stop.stop_requested(); };
    watch.on_received = [this](std::size_t bytes) {
        if (bytes > idle_answer_bytes_max) status_.is_receiving = true;
    };
    try {
        return mirror::ask_upstream(*upstream_, asked, settings_.timeout, watch);
    } catch (const mirror::broken_link& fault) {
        salvage(*fault.received);
        throw;
    }
}

void mirror_thread::take(mirror::answer given) {
    if (!status_.follow(given.hops))
        throw mirror::rejection("this gateway mirrors itself, directly or through other mirrors; "
                                "set --mirror to the gateway where the streams are published");
    token_check_.take(given);
    is_rejected_ = false;
    copier_.take(std::move(given));
    status_.is_receiving = false;
    if (copier_.has_surveyed()) token_check_.warn();
}

/// Stores what arrived before a break, so that it need not be requested again.
void mirror_thread::salvage(const std::string& received) {
    const std::uint64_t copied = status_.events;
    if (auto given = mirror::parse_cut_answer(received)) take(std::move(*given));
    if (status_.events > copied)
        failures_ = 0;
    else
        copier_.ask_for_less();
}

void mirror_thread::recover(const std::string& cause, bool was_cut, const std::stop_token& stop) {
    if (stop.stop_requested()) return;
    status_.is_connected = false;
    ++status_.failures;
    const auto now = std::chrono::steady_clock::now();
    const std::string kind = cause.substr(0, cause.find('(')); // libcurl's words have times.
    if (std::exchange(told_cause_, kind) != kind || now - told_at_ >= 1min) {
        told_at_ = now;
        must_log_connection_ = true;
        log::write(log::level::warning, "mirror", "not copying, will retry: " + cause);
    }
    upstream_.reset();
    is_link_unstable_ = was_cut;
    copier_.resume(was_cut);
    // A single rejection is normal when a token expires and its file already has the next one.
    if (is_rejected_) copier_.mark_all_stale();
    pause_after(++failures_, stop);
}

} // namespace streamld::app
