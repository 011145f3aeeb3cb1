#include "store/transfer/import_writer.hpp"

#include "store/common/encoding.hpp"
#include "store/common/epoch.hpp"
#include "store/common/secret.hpp"

#include <algorithm>

namespace streamld::store {

namespace {

constexpr std::size_t import_batch_bytes = std::size_t{8} << 20;
constexpr std::size_t import_step_overhead_bytes = 512;
constexpr const char* epoch_salt_key = "import_salt";

} // namespace

import_writer::import_writer(carrier& to, const export_header& header)
    : to_(to), origins_(header.origins), journal_(to.journal()), committed_head_(journal_.head),
      epoch_salt_(to.note(epoch_salt_key)), has_saved_salt_(!epoch_salt_.empty()),
      unwritten_safeguards_(header.safeguards) {
    if (!has_saved_salt_) epoch_salt_ = new_secret();
    // In the second case, the target is an earlier state of the source.
    keeps_positions_ = journal_.head == 0 || has_position(origins_, journal_.epoch, journal_.head);
    for (const journal_origin& origin : origins_of(journal_))
        if (origin.through == journal_.head && has_position(origins_, origin.epoch, origin.through))
            keeps_positions_ = true;
}

std::string import_writer::renewed_epoch(const std::string& source) const {
    sha256 sum;
    sum.add(epoch_salt_ + source);
    return (std::string(renewed_epoch_prefix) + to_hex(sum.finish())).substr(0, source.size());
}

void import_writer::apply(const import_step& step) {
    const bool is_new_entry = step.position != position_ || step.position == 0;
    if (is_new_entry && (is_in_transaction_ || batch_bytes_ >= import_batch_bytes)) commit();
    if (batch_bytes_ >= import_batch_bytes) write_batch();
    batch_bytes_ += step.line.size() + import_step_overhead_bytes;
    position_ = step.position;
    switch (step.action) {
    case import_action::store_line:
        return store_line(step);
    case import_action::delete_predecessor:
        return add_deletion(*std::get<exported_stream>(parse_export_line(step.stream_line)).deletion
        );
    case import_action::set_bounds:
    case import_action::replace_events: {
        stream_piece& piece = piece_for(step);
        if (step.action == import_action::replace_events) piece.replaced_through = step.head;
        return raise_head(piece, piece.stream.bounds.horizon);
    }
    case import_action::close: {
        stream_info& stream = piece_for(step).stream;
        stream.bounds.is_closed = true;
        return add_entry(journal_kind::end, stream.stream, step.head, step.head);
    }
    case import_action::omit_entry:
        if (step.position > journal_.head) keeps_positions_ = false;
    }
}

stream_piece& import_writer::piece_for(const import_step& step) {
    const auto found = piece_indexes_.find(step.stream_line);
    if (found != piece_indexes_.end()) return batch_.pieces[found->second];
    piece_indexes_.emplace(step.stream_line, batch_.pieces.size());
    stream_piece& piece = batch_.pieces.emplace_back();
    piece.stream = std::get<exported_stream>(parse_export_line(step.stream_line)).info;
    piece.stream.bounds.head = piece.expected_head = step.head;
    piece.stream.bounds.is_closed = false;
    if (step.renews_epoch) piece.stream.bounds.epoch = renewed_epoch(piece.stream.bounds.epoch);
    return piece;
}

void import_writer::store_line(const import_step& step) {
    export_record record = parse_export_line(step.line);
    if (auto* const event = std::get_if<transfer_event>(&record)) {
        event->is_checked = matches_content_type(*event);
        stream_piece& piece = piece_for(step);
        piece.events.push_back(std::move(*event));
        raise_head(piece, piece.events.back().offset);
        ++events_;
    } else if (auto* const consumer = std::get_if<consumer_offset>(&record)) {
        piece_for(step).consumers.push_back(std::move(*consumer));
    } else if (auto* const key = std::get_if<idempotency_record>(&record)) {
        piece_for(step).idempotency_keys.push_back(std::move(*key));
    } else if (auto* const attribute = std::get_if<exported_attribute>(&record)) {
        piece_for(step).attributes[attribute->name] = std::move(attribute->value);
    } else if (auto* const expiry = std::get_if<expiry_record>(&record)) {
        piece_for(step).expiries.push_back(std::move(*expiry));
    } else if (auto* const saved = std::get_if<pattern_consumer>(&record)) {
        batch_.pattern_consumers.push_back(std::move(*saved));
    } else if (auto* const deletion = std::get_if<deleted_stream>(&record)) {
        add_deletion(std::move(*deletion));
    } else if (auto* const rule = std::get_if<retention_rule>(&record)) {
        batch_.rules.push_back(std::move(*rule));
    } else {
        batch_.schemas.push_back(std::get<schema_rule>(std::move(record)));
    }
}

void import_writer::add_deletion(deleted_stream deletion) {
    add_entry(journal_kind::deletion, deletion.stream, deletion.head, deletion.head);
    batch_.deletions.push_back(std::move(deletion));
}

void import_writer::raise_head(stream_piece& piece, offset_t head) {
    stream_info& stream = piece.stream;
    if (head <= stream.bounds.head) return;
    const offset_t after = std::exchange(stream.bounds.head, head);
    // A stream that was created again has a head before it has had an event.
    if (position_ > 0 || stream.last_event_at || !piece.events.empty())
        add_entry(journal_kind::events, stream.stream, after, head);
}

void import_writer::add_entry(
    journal_kind kind, const std::string& stream, offset_t after, offset_t through
) {
    if (!entries_.empty()) {
        journal_entry& last = entries_.back();
        if (last.position == position_ && last.kind == kind && last.stream == stream) {
            last.through = through;
            return;
        }
    }
    if (position_ <= std::exchange(journal_.head, position_)) keeps_positions_ = false;
    entries_.push_back({position_, kind, stream, {}, after, through});
}

void import_writer::write_batch() {
    if (!std::exchange(is_in_transaction_, true)) to_.begin();
    if (!std::exchange(has_saved_salt_, true)) to_.write_note(epoch_salt_key, epoch_salt_);
    // The safeguards commit with the first events, because the target may already have rules.
    for (const std::string& key : std::exchange(unwritten_safeguards_, {}))
        to_.write_note(key, "1");
    to_.write(std::exchange(batch_, {}));
    piece_indexes_.clear();
    batch_bytes_ = 0;
}

void import_writer::commit() {
    write_batch();
    // On Postgres, this blocks pattern reads until the commit, so it must follow any wait for a
    // stream.
    keeps_positions_ = keeps_positions_ && to_.journal().head == committed_head_;
    if (!keeps_positions_)
        for (journal_entry& entry : entries_)
            entry.position = 0;
    to_.append_entries(entries_);
    update_origins();
    to_.commit();
    is_in_transaction_ = false;
    committed_head_ = journal_.head;
    entries_.clear();
}

void import_writer::update_origins() {
    // A physical copy of the source has the same epoch, so it would accept the source's positions.
    const bool is_copy = !origins_.empty() && origins_.back().epoch == journal_.epoch;
    if (is_copy && !keeps_positions_ && !entries_.empty()) {
        to_.write_note("journal_epoch", new_secret().substr(0, journal_.epoch.size()));
        journal_.epoch = {};
        journal_.origins = {};
    }
    journal_origins valid = origins_of(journal_);
    if (keeps_positions_) {
        valid = origins_;
        for (journal_origin& origin : valid)
            origin.through = std::min(origin.through, journal_.head);
    } else {
        // Once the target differs from the source, all of the source's positions get a gap.
        const auto is_source = [this](const journal_origin& origin) {
            return has_position(origins_, origin.epoch, 0);
        };
        if (entries_.empty() || std::erase_if(valid, is_source) == 0) return;
    }
    journal_.origins = origins_record(journal_.epoch, valid);
    to_.write_note(journal_origins_key, journal_.origins);
}

} // namespace streamld::store
