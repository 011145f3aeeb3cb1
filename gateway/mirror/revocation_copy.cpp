#include "mirror/revocation_copy.hpp"

#include <utility>

namespace streamld::mirror {

revocation_copy::revocation_copy(local_store& store, status& shown, std::string stream)
    : store_(store), shown_(shown), stream_(std::move(stream)),
      note_("mirror_revocations:" + stream_) {}

void revocation_copy::load() {
    if (is_loaded_) return;
    std::string saved = store_.note(note_);
    if (saved.empty()) {
        // The mirror may have copied the stream before it had --revocations.
        const bool is_copy =
            store_.find({stream_}).at(stream_).bounds.exists && store_.source_of(stream_);
        saved = shown_.has_copied && is_copy ? "complete" : "pending";
        store_.write_note(note_, saved);
    }
    if (saved == "complete") shown_.revocations = revocation_copy_state::complete;
    is_loaded_ = true;
}

void revocation_copy::request(std::vector<std::string>& names, const question& next, backlog& open)
    const {
    if (open.is_requested(stream_)) return names.assign(1, stream_);
    const bool is_survey = next.list || next.compare;
    if (open.is_refused(stream_) || (names.empty() && !is_survey && !must_request_)) return;
    // A survey follows each failure, after which the upstream may have another history.
    if (is_survey) open.doubt(stream_);
    if (names.size() == streams_max) names.pop_back();
    names.push_back(stream_);
}

bool revocation_copy::update(const question& asked, const answer& given, const backlog& open) {
    must_request_ = given.has_more;
    // The other streams are still copied in these two cases, for clients with static tokens.
    if (given.denied.contains(stream_) || given.unreadable.contains(stream_)) {
        set_state(revocation_copy_state::denied);
        return true;
    }
    if (open.is_refused(stream_)) {
        // An upstream that is itself a mirror may only be catching up.
        if (given.upstream == progress::current) set_state(revocation_copy_state::conflicting);
        return true;
    }
    const bool was_requested = asked.cursors.contains(stream_);
    if (open.is_requested(stream_) || (given.has_more && !was_requested)) return false;
    if (given.upstream == progress::incomplete) return true;
    if (was_requested) set_state(revocation_copy_state::complete);
    must_request_ |= shown_.revocations != revocation_copy_state::complete;
    return true;
}

void revocation_copy::set_state(revocation_copy_state state) {
    if (shown_.revocations == state) return;
    store_.write_note(note_, state == revocation_copy_state::complete ? "complete" : "pending");
    shown_.revocations = state;
    store_.announce_revocations();
}

} // namespace streamld::mirror
