#include "store/common/fingerprint.hpp"
#include "store/moving.hpp"
#include "store/transfer/export_file.hpp"

#include <type_traits>

namespace streamld::store {

namespace {

/// Calls `act` for each stream, in byte order of names.
template <class Act>
void for_each_stream(carrier& from, const std::string& prefix, const Act& act) {
    std::string after;
    for (;;) {
        const auto streams = from.streams(prefix, after);
        if (streams.empty()) return;
        for (const stream_info& stream : streams)
            act(stream);
        after = streams.back().stream;
    }
}

/// The next name in byte order; none has a zero byte.
std::string name_behind(const std::string& name) {
    return name + '\x01';
}

const std::string& listed_name(const deleted_stream& stream) {
    return stream.stream;
}

const std::string& listed_name(const retention_rule& rule) {
    return rule.scope.name;
}

template <class List, class Act>
void for_each_listed(const List& list, const std::string& prefix, const Act& act) {
    for (auto part = list(prefix); !part.empty();
         part = list(name_behind(listed_name(part.back())))) {
        for (const auto& item : part) {
            if (!listed_name(item).starts_with(prefix)) return;
            act(item);
        }
    }
}

/// Calls `act` for what stands behind the streams: each deleted stream, each rule, each schema.
template <class Act>
void for_each_other(carrier& from, const std::string& prefix, const Act& act) {
    const auto deleted = [&](const std::string& first) { return from.deleted_streams(first); };
    for_each_listed(deleted, prefix, act);
    for (const bool of_prefixes : {false, true}) {
        const auto rules = [&](const std::string& first) { return from.rules(of_prefixes, first); };
        for_each_listed(rules, prefix, act);
    }
    for (const schema_rule& rule : from.schemas())
        if (rule.scope.name.starts_with(prefix)) act(rule);
}

stream_attributes
exported_attributes(carrier& from, const std::string& stream, const std::string& first) {
    auto part = from.attributes(stream, first);
    part.erase(mirrored_attribute);
    part.erase(previous_epoch_attribute);
    return part;
}

export_totals count_all(carrier& from, const std::string& prefix) {
    export_totals totals;
    for_each_other(from, prefix, [&totals]<class Item>(const Item&) {
        totals.version = std::is_same_v<Item, schema_rule> ? 3 : 2;
    });
    for_each_stream(from, prefix, [&](const stream_info& stream) {
        if (totals.version == 1 && !exported_attributes(from, stream.stream, "").empty())
            totals.version = 2;
        ++totals.streams;
        totals.events += static_cast<std::uint64_t>(stream.bounds.head - stream.bounds.horizon);
    });
    return totals;
}

class export_job {
public:
    export_job(carrier& from, std::ostream& to, const export_totals& totals, const job_watch& watch)
        : from_(from), writer_(to, totals), watch_(watch),
          may_have_attributes_(totals.version > 1) {
        progress_.total = totals.events;
    }

    void add(const stream_info& stream) {
        writer_.add(stream);
        add_events(stream);
        add_consumers(stream.stream);
        add_idempotency_keys(stream);
        if (may_have_attributes_) add_attributes(stream.stream);
        ++report_.streams;
    }

    void add_others(const std::string& prefix) {
        for_each_other(from_, prefix, [this](const auto& other) { writer_.add(other); });
    }

    move_report finish() {
        writer_.finish();
        return report_;
    }

private:
    void add_events(const stream_info& stream) {
        offset_t after = stream.bounds.horizon;
        while (after < stream.bounds.head) {
            const event_page page = from_.events(stream.stream, after, stream.bounds.head);
            for (const event_view& event : page.events) {
                if (event.offset != after + 1) break;
                writer_.add(event);
                after = event.offset;
            }
            if (page.events.empty() || after != page.events.back().offset)
                throw error(
                    errc::corrupt,
                    "stream '" + stream.stream + "' is missing event " + std::to_string(after + 1) +
                        "; run streamld verify for details"
                );
            report_.events += page.events.size();
            progress_.done = report_.events;
            report(watch_, progress_);
        }
    }

    void add_consumers(const std::string& stream) {
        std::string after;
        for (;;) {
            const auto consumers = from_.consumers(stream, after);
            if (consumers.empty()) return;
            for (const consumer_offset& consumer : consumers)
                writer_.add(consumer);
            after = consumers.back().consumer;
        }
    }

    void add_idempotency_keys(const stream_info& stream) {
        std::string after;
        for (;;) {
            auto records = from_.idempotency_keys(stream.stream, after);
            if (records.empty()) return;
            after = records.back().key;
            for (idempotency_record& record : records) {
                if (record.fingerprint.empty() && record.first > stream.bounds.horizon)
                    record.fingerprint = fingerprint_of_event(stream.stream, record.first);
                writer_.add(record);
            }
        }
    }

    void add_attributes(const std::string& stream) {
        auto part = exported_attributes(from_, stream, "");
        while (!part.empty()) {
            for (const auto& [name, value] : part)
                writer_.add(carried_attribute{name, value});
            part = exported_attributes(from_, stream, name_behind(part.rbegin()->first));
        }
    }

    /// Plain SQL leaves it empty, and not every engine compares the event instead.
    std::string fingerprint_of_event(const std::string& stream, offset_t offset) {
        const event_page page = from_.events(stream, offset - 1, offset);
        if (page.events.empty()) return {};
        const event_view& event = page.events.front();
        std::optional<std::string> key;
        if (!event.key.empty()) key = event.key;
        append_request publish(
            stream, new_event(std::string(event.payload), std::move(key), event.is_snapshot)
        );
        publish.content_type = event.content_type;
        return fingerprint_of(publish);
    }

    carrier& from_;
    export_writer writer_;
    const job_watch& watch_;
    const bool may_have_attributes_;
    move_report report_;
    job_progress progress_;
};

} // namespace

move_report
export_streams(carrier& from, std::ostream& to, const std::string& prefix, const job_watch& watch) {
    export_job job(from, to, count_all(from, prefix), watch);
    for_each_stream(from, prefix, [&job](const stream_info& stream) { job.add(stream); });
    job.add_others(prefix);
    return job.finish();
}

} // namespace streamld::store
