#pragma once
// Stands between the store and the fanout, and notes for the keeper which streams have changed.
// One per process; called from the store's threads.

#include "retention/rule_registry.hpp"
#include "store/backend/observer.hpp"

#include <functional>

namespace streamld::retention {

/// `on_growth` is called when another writer may have added events to the stream, and before
/// subscribers learn of any events in the same notification.
struct stream_watch {
    std::string stream;
    std::function<void()> on_growth = [] {};
};

class change_listener final : public store::store_observer {
public:
    change_listener(
        store::store_observer& readers, rule_registry& registry, stream_watch watch = {}
    ) noexcept
        : readers_(readers), registry_(registry), watch_(std::move(watch)) {}

    void committed(std::span<const committed_append> appends) noexcept override {
        readers_.committed(appends);
        for (const auto& each : appends)
            registry_.note_commit(each.stream);
    }

    [[nodiscard]] bool is_followed(std::string_view stream) noexcept override {
        return readers_.is_followed(stream);
    }

    void grown(std::vector<grown_stream> streams) noexcept override {
        for (const auto& each : streams) {
            registry_.note_commit(each.stream);
            if (each.stream == watch_.stream) watch_.on_growth();
        }
        readers_.grown(std::move(streams));
    }

    void look_at_all() noexcept override {
        watch_.on_growth();
        readers_.look_at_all();
        registry_.note_unknown_changes();
    }

    void restored() noexcept override {
        watch_.on_growth();
        readers_.restored();
        registry_.note_unknown_changes();
    }

    void trouble(boost::system::error_code code, std::string_view what) noexcept override {
        readers_.trouble(code, what);
    }

    void warning(std::string_view what) noexcept override { readers_.warning(what); }

    void journal_advanced() noexcept override { readers_.journal_advanced(); }

    void captures_inspected(const store::capture_list& captures) noexcept override {
        readers_.captures_inspected(captures);
    }

private:
    store::store_observer& readers_;
    rule_registry& registry_;
    const stream_watch watch_;
};

} // namespace streamld::retention
