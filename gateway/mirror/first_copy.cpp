#include "mirror/first_copy.hpp"

#include "base/log.hpp"
#include "base/name_pattern.hpp"

namespace streamld::mirror {

namespace {

constexpr const char* first_copy_note = "mirror_first_copy";
constexpr const char* first_copy_started = "started";
constexpr const char* first_copy_complete = "complete";

} // namespace

void first_copy::load(const std::vector<std::string>& patterns) {
    if (shown_.has_copied) return;
    std::string state = here_.note(first_copy_note);
    if (state.empty()) {
        // Older releases wrote no note.
        state = has_copies(patterns) ? first_copy_complete : first_copy_started;
        here_.write_note(first_copy_note, state);
    }
    shown_.has_copied = state == first_copy_complete;
}

bool first_copy::has_copies(const std::vector<std::string>& patterns) {
    for (const std::string& pattern : patterns) {
        const name_range names{name_pattern::of(pattern).prefix, {}, {}};
        for (const store::stream_info& info : here_.streams(names, streams_max))
            if (here_.source_of(info.stream)) return true;
    }
    return false;
}

void first_copy::update(bool is_surveyed, const backlog& open) {
    if (shown_.has_copied || !is_surveyed) return targets_.reset();
    // Fixed targets let the copy complete although busy streams never stop growing.
    if (!targets_) targets_ = open.upstream_heads();
    std::erase_if(*targets_, [&open](const auto& target) {
        return open.has_reached(target.first, target.second);
    });
    if (!targets_->empty()) return;
    here_.write_note(first_copy_note, first_copy_complete);
    shown_.has_copied = true;
    log::write(log::level::info, "mirror", "the first copy is complete");
}

} // namespace streamld::mirror
