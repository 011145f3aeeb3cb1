#include "mirror/first_copy.hpp"

#include "base/log.hpp"
#include "base/name_pattern.hpp"

namespace streamld::mirror {

namespace {

constexpr const char* first_copy_note = "mirror_first_copy";
constexpr const char* copied_patterns_note = "mirror_copied_patterns";
constexpr const char* first_copy_started = "started";
constexpr const char* first_copy_complete = "complete";

} // namespace

void first_copy::load() {
    if (uncopied_.empty()) return;
    std::string state = here_.note(first_copy_note);
    if (state.empty()) {
        // Older releases wrote no note.
        state = has_copies() ? first_copy_complete : first_copy_started;
        here_.write_note(first_copy_note, state);
    }
    if (state != first_copy_complete) return;
    const auto copied = here_.list_note(copied_patterns_note);
    auto uncopied = patterns_;
    // Older releases did not record their patterns.
    std::erase_if(uncopied, [&copied](const std::string& pattern) {
        return copied.empty() || any_covers(copied, pattern);
    });
    if (uncopied.empty() && copied != patterns_)
        here_.write_list_note(copied_patterns_note, patterns_);
    uncopied_ = std::move(uncopied);
    has_copied_ = true;
}

bool first_copy::has_copies() {
    for (const std::string& pattern : patterns_) {
        const name_range names{name_pattern::of(pattern).prefix, {}, {}};
        for (const store::stream_info& info : here_.streams(names, streams_max))
            if (here_.source_of(info.stream)) return true;
    }
    return false;
}

void first_copy::update(bool is_surveyed, const backlog& open) {
    if (uncopied_.empty() || !is_surveyed) return targets_.reset();
    if (!targets_) targets_ = open.upstream_heads();
    open.remove_reached(*targets_);
    if (!targets_->empty()) return;
    here_.write_list_note(copied_patterns_note, patterns_);
    here_.write_note(first_copy_note, first_copy_complete);
    uncopied_.clear();
    has_copied_ = true;
    log::write(log::level::info, "mirror", "the first copy is complete");
}

} // namespace streamld::mirror
