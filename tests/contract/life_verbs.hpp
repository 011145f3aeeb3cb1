#pragma once
// Deletions, rules, attributes and the journal as plain calls, and an engine whose observer keeps
// the order of what it was told.

#include "contract/contract_case.hpp"
#include "store/backend/log_writer.hpp"

#include <algorithm>

namespace streamld::tests::life {

inline store::delete_request deletion_of(const std::string& stream) {
    store::delete_request request;
    request.stream = stream;
    return request;
}

inline store::stream_info delete_stream(store_fixture& in, store::delete_request request) {
    return in.loop.await(in.engine().delete_stream(std::move(request), in_time()));
}

inline store::stream_info delete_stream(store_fixture& in, const std::string& stream) {
    return delete_stream(in, deletion_of(stream));
}

inline store::retention_rule
keeping(std::int64_t count, const std::string& name, bool is_prefix = false) {
    store::retention_rule rule;
    rule.scope = {name, is_prefix};
    rule.count = count;
    return rule;
}

inline void set_rule(store_fixture& in, store::retention_rule rule) {
    in.loop.await(in.engine().set_rule(std::move(rule), in_time()));
}

inline std::vector<store::retention_rule>
rules(store_fixture& in, bool of_prefixes, const std::string& from = {}, std::size_t limit = 100) {
    return in.loop.await(in.engine().rules(of_prefixes, from, limit, in_time()));
}

/// Makes the stream where there is none.
inline store::amend_request
noting(store_fixture& in, const std::string& stream, store::stream_attributes attributes) {
    store::amend_request request;
    request.append.stream = stream;
    if (const auto found = in.info(stream)) request.expected_epoch = found->bounds.epoch;
    request.attributes = std::move(attributes);
    return request;
}

inline store::stream_info amend(store_fixture& in, store::amend_request request) {
    return in.loop.await(in.engine().amend(std::move(request), in_time()));
}

inline store::described_stream
describe(store_fixture& in, const std::string& stream, std::vector<std::string> names = {}) {
    return in.loop.await(in.engine().describe(stream, std::move(names), in_time()));
}

inline store::journal_page journal_page(store_fixture& in, store::journal_request request = {}) {
    return in.loop.await(in.engine().read_journal(std::move(request), in_time()));
}

/// "a1 a2 b1 b:end c:deleted@3 ": the same however an engine cuts a stream into entries.
inline std::string journal_story(store_fixture& in, store::journal_request request = {}) {
    std::string story;
    for (;;) {
        const auto page = journal_page(in, request);
        BOOST_TEST(page.entries.size() <= request.entries_max);
        for (const auto& entry : page.entries) {
            BOOST_TEST(entry.position > request.after);
            request.after = entry.position;
            for (auto offset = entry.after + 1; offset <= entry.through; ++offset)
                story += entry.stream + std::to_string(offset) + " ";
            if (entry.kind == store::journal_kind::end) story += entry.stream + ":end ";
            if (entry.kind == store::journal_kind::deletion)
                story += entry.stream + ":deleted@" + std::to_string(entry.through) + " ";
        }
        request.after = page.scanned;
        if (page.scanned >= page.head) return story;
    }
}

/// Notes "a1/<epoch>" for an append, "a:grown", "a:deleted@3" and "restored".
class listening_engine final : store::store_observer {
public:
    explicit listening_engine(const std::string& url)
        : engine_(store::open_engine(url, {}, this)) {}

    ~listening_engine() override { run_loop().await(engine_->close()); }

    store::backend* operator->() noexcept { return engine_.get(); }

    [[nodiscard]] std::vector<std::string> heard() const {
        const std::lock_guard lock(mutex_);
        return heard_;
    }

    [[nodiscard]] bool has_heard(const std::string& what) const {
        const std::lock_guard lock(mutex_);
        return std::find(heard_.begin(), heard_.end(), what) != heard_.end();
    }

private:
    void committed(std::span<const committed_append> appends) noexcept override {
        for (const auto& one : appends)
            note(
                std::string(one.stream) + std::to_string(one.first) + "/" + std::string(one.epoch)
            );
    }

    void grown(std::vector<grown_stream> streams) noexcept override {
        for (const auto& one : streams)
            note(one.stream + (one.is_deleted ? ":deleted@" + std::to_string(one.head) : ":grown"));
    }

    void look_at_all() noexcept override {}

    void restored() noexcept override { note("restored"); }

    void trouble(boost::system::error_code, std::string_view) noexcept override {}

    void note(std::string what) {
        const std::lock_guard lock(mutex_);
        heard_.push_back(std::move(what));
    }

    mutable std::mutex mutex_;
    std::vector<std::string> heard_;
    std::unique_ptr<store::backend> engine_;
};

} // namespace streamld::tests::life
