#include "store/common/validating_engine.hpp"

#include "store/common/json_text.hpp"
#include "store/common/validation.hpp"
#include "store/errors.hpp"
#include "store/backend/store_health.hpp"
#include "store/backend/read_priority.hpp"
#include "store/backend/retention_store.hpp"
#include "store/backend/write_cache.hpp"

#include <algorithm>

namespace streamld::store {

namespace {

using boost::asio::awaitable;

void require_storable_text(const std::string& text, const std::string& what) {
    if (!is_utf8(text) || text.find('\0') != std::string::npos)
        throw error(errc::invalid_name, "the " + what + " must be UTF-8 without NUL characters");
}

class validating_engine final : public engine {
public:
    explicit validating_engine(std::unique_ptr<engine> inner) : inner_(std::move(inner)) {}

    [[gnu::flatten]] awaitable<append_outcome>
    append(append_request request, deadline_t deadline) override {
        return inner_->append(std::move(request), deadline);
    }

    awaitable<event_page> read(read_request request, deadline_t deadline) override {
        require_valid(request);
        return inner_->read(std::move(request), deadline);
    }

    awaitable<std::optional<stream_info>> info(std::string stream, deadline_t deadline) override {
        require_stream_name(stream);
        return inner_->info(std::move(stream), deadline);
    }

    awaitable<position>
    locate(std::string stream, start_point start, std::string key, deadline_t deadline) override {
        require_stream_name(stream);
        if (!key.empty()) require_key(key);
        if (start.kind == start_kind::consumer) require_consumer_name(start.consumer);
        if (start.kind == start_kind::after || start.kind == start_kind::last)
            require_offset(start.value);
        return inner_->locate(std::move(stream), std::move(start), std::move(key), deadline);
    }

    awaitable<found_moments> find_moments(
        std::string stream, std::vector<std::int64_t> moments, deadline_t deadline
    ) override {
        require_stream_name(stream);
        return inner_->find_moments(std::move(stream), std::move(moments), deadline);
    }

    awaitable<std::vector<found_moments>> find_moment_in_each(
        std::vector<std::string> streams, std::int64_t moment, deadline_t deadline
    ) override {
        std::ranges::for_each(streams, require_stream_name);
        return inner_->find_moment_in_each(std::move(streams), moment, deadline);
    }

    awaitable<std::vector<stream_info>> streams(
        std::string prefix, std::string after, std::size_t limit, deadline_t deadline
    ) override {
        return inner_->streams(std::move(prefix), std::move(after), limit, deadline);
    }

    awaitable<created> create(std::string stream, deadline_t deadline) override {
        require_stream_name(stream);
        return inner_->create(std::move(stream), deadline);
    }

    awaitable<trim_outcome> trim(trim_request request, deadline_t deadline) override {
        require_valid(request);
        return inner_->trim(std::move(request), deadline);
    }

    awaitable<save_outcome> save_offset(
        std::string stream,
        std::string consumer,
        offset_t offset,
        deadline_t deadline,
        std::string epoch
    ) override {
        require_stream_name(stream);
        require_consumer_name(consumer);
        require_offset(offset);
        return inner_->save_offset(
            std::move(stream), std::move(consumer), offset, deadline, std::move(epoch)
        );
    }

    awaitable<void>
    rewind_consumer(std::string stream, consumer_offset wanted, deadline_t deadline) override {
        require_stream_name(stream);
        require_consumer_name(wanted.consumer);
        require_offset(wanted.offset);
        return inner_->rewind_consumer(std::move(stream), std::move(wanted), deadline);
    }

    awaitable<offset_t>
    get_offset(std::string stream, std::string consumer, deadline_t deadline) override {
        require_stream_name(stream);
        require_consumer_name(consumer);
        return inner_->get_offset(std::move(stream), std::move(consumer), deadline);
    }

    awaitable<std::vector<consumer_offset>>
    consumers(std::string stream, deadline_t deadline) override {
        require_stream_name(stream);
        return inner_->consumers(std::move(stream), deadline);
    }

    awaitable<void>
    forget_consumer(std::string stream, std::string consumer, deadline_t deadline) override {
        require_stream_name(stream);
        require_consumer_name(consumer);
        return inner_->forget_consumer(std::move(stream), std::move(consumer), deadline);
    }

    awaitable<void>
    transaction(std::function<awaitable<void>(tx_handle&)> work, deadline_t deadline) override {
        return inner_->transaction(std::move(work), deadline);
    }

    awaitable<void> probe(deadline_t deadline) override { return inner_->probe(deadline); }

    awaitable<std::vector<stream_info>>
    named_streams(std::vector<std::string> names, deadline_t deadline) override {
        return inner_->named_streams(std::move(names), deadline);
    }

    awaitable<std::vector<event_page>> read_many(
        std::vector<read_request> requests, std::size_t bytes_max, deadline_t deadline
    ) override {
        for (const read_request& request : requests)
            require_valid(request);
        return inner_->read_many(std::move(requests), bytes_max, deadline);
    }

    awaitable<bool> lacks_captured_rows(std::string capture, deadline_t deadline) override {
        return inner_->lacks_captured_rows(std::move(capture), deadline);
    }

    awaitable<std::vector<offset_t>>
    deleted_heads(std::vector<std::string> names, deadline_t deadline) override {
        for (const std::string& name : names)
            require_stream_name(name);
        return inner_->deleted_heads(std::move(names), deadline);
    }

    awaitable<latest_offsets> find_latest(latest_request request, deadline_t deadline) override {
        require_stream_name(request.stream);
        require_offset(request.after);
        if (!request.key_prefix.empty()) require_key(request.key_prefix);
        return inner_->find_latest(std::move(request), deadline);
    }

    awaitable<journal_page> read_journal(journal_request request, deadline_t deadline) override {
        return inner_->read_journal(std::move(request), deadline);
    }

    awaitable<journal_page>
    read_journal_without_deletions(journal_request request, deadline_t deadline) override {
        return inner_->read_journal_without_deletions(std::move(request), deadline);
    }

    awaitable<journal_tail> follow_journal(journal_request request, deadline_t deadline) override {
        return inner_->follow_journal(std::move(request), deadline);
    }

    awaitable<stream_info> delete_stream(delete_request request, deadline_t deadline) override {
        require_valid(request);
        return inner_->delete_stream(std::move(request), deadline);
    }

    awaitable<std::optional<recorded_publish>>
    find_publish(std::string stream, std::string key, deadline_t deadline) override {
        require_stream_name(stream);
        return inner_->find_publish(std::move(stream), std::move(key), deadline);
    }

    awaitable<std::vector<std::uint32_t>> payload_sizes(
        std::string stream, offset_t after, offset_t through, deadline_t deadline
    ) override {
        require_stream_name(stream);
        require_offset(after);
        return inner_->payload_sizes(std::move(stream), after, through, deadline);
    }

    awaitable<std::vector<retention_rule>>
    rules(bool of_prefixes, std::string from, std::size_t limit, deadline_t deadline) override {
        return inner_->rules(of_prefixes, std::move(from), limit, deadline);
    }

    awaitable<void> set_rule(retention_rule rule, deadline_t deadline) override {
        require_valid(rule);
        return inner_->set_rule(std::move(rule), deadline);
    }

    awaitable<void> remove_rule(retention_scope scope, deadline_t deadline) override {
        require_valid(scope);
        return inner_->remove_rule(std::move(scope), deadline);
    }

    awaitable<std::optional<schema_rules>>
    schemas(std::optional<std::int64_t> known_version, deadline_t deadline) override {
        return inner_->schemas(known_version, deadline);
    }

    awaitable<std::optional<schema_rules>>
    schema_of(retention_scope scope, deadline_t deadline) override {
        require_valid(scope);
        return inner_->schema_of(std::move(scope), deadline);
    }

    awaitable<void> set_schema(schema_rule rule, deadline_t deadline) override {
        require_valid(rule);
        return inner_->set_schema(std::move(rule), deadline);
    }

    awaitable<void> remove_schema(retention_scope scope, deadline_t deadline) override {
        require_valid(scope);
        return inner_->remove_schema(std::move(scope), deadline);
    }

    awaitable<described_stream> describe(
        std::string stream, std::vector<std::string> attributes, deadline_t deadline
    ) override {
        require_stream_name(stream);
        return inner_->describe(std::move(stream), std::move(attributes), deadline);
    }

    awaitable<stream_info> amend(amend_request request, deadline_t deadline) override {
        require_valid(request);
        return inner_->amend(std::move(request), deadline);
    }

    awaitable<std::vector<consumer_progress>>
    consumers_by_lag(std::size_t limit, deadline_t deadline) override {
        return inner_->consumers_by_lag(limit, deadline);
    }

    awaitable<std::vector<pattern_consumer>> pattern_consumers(
        std::string pattern, std::string from, std::size_t limit, deadline_t deadline
    ) override {
        require_storable_text(pattern, "pattern");
        if (!is_utf8(from)) throw error(errc::invalid_name, "the name is not valid UTF-8");
        return inner_->pattern_consumers(std::move(pattern), std::move(from), limit, deadline);
    }

    awaitable<bool> save_pattern_consumer(
        pattern_consumer consumer, std::string expected, deadline_t deadline
    ) override {
        require_storable_text(consumer.pattern, "pattern");
        require_consumer_name(consumer.consumer);
        require_storable_text(consumer.position, "position");
        require_storable_text(expected, "position");
        return inner_->save_pattern_consumer(std::move(consumer), std::move(expected), deadline);
    }

    awaitable<void> lease_stream(lease_request request, deadline_t deadline) override {
        require_valid(request);
        return inner_->lease_stream(std::move(request), deadline);
    }

    awaitable<void>
    renew_leases(std::vector<lease_request> requests, deadline_t deadline) override {
        for (const lease_request& request : requests)
            require_valid(request);
        return inner_->renew_leases(std::move(requests), deadline);
    }

    awaitable<expiry_outcome> expire_due(expiry_request request, deadline_t deadline) override {
        return inner_->expire_due(request, deadline);
    }

    awaitable<bool> abandon(stream_info expected, deadline_t deadline) override {
        require_stream_name(expected.stream);
        require_storable_text(expected.bounds.epoch, "epoch");
        return inner_->abandon(std::move(expected), deadline);
    }

    awaitable<bool> sync_capture(std::string stream, deadline_t deadline) override {
        require_stream_name(stream);
        return inner_->sync_capture(std::move(stream), deadline);
    }

    awaitable<void> close() override { return inner_->close(); }

    [[nodiscard]] engine_figures figures() const noexcept override { return inner_->figures(); }

    [[nodiscard]] std::string secret() const override { return inner_->secret(); }

    [[nodiscard]] engine& inner() const noexcept { return *inner_; }

    void add_views() {
        auto* const prioritized = dynamic_cast<prioritized_engine*>(inner_.get());
        if (prioritized == nullptr) return;
        for (const read_priority priority : {read_priority::live, read_priority::service})
            views_[priority] =
                std::make_unique<validating_engine>(prioritized->make_view(priority));
    }

    [[nodiscard]] engine& view(read_priority priority) {
        const auto found = views_.find(priority);
        return found != views_.end() ? *found->second : *this;
    }

private:
    std::unique_ptr<engine> inner_;
    std::map<read_priority, std::unique_ptr<validating_engine>> views_;
};

template <class Interface>
Interface* inner_interface(engine& opened) noexcept {
    const auto* const wrapper = dynamic_cast<validating_engine*>(&opened);
    return wrapper ? dynamic_cast<Interface*>(&wrapper->inner()) : nullptr;
}

} // namespace

std::unique_ptr<engine> with_validation(std::unique_ptr<engine> inner) {
    auto wrapper = std::make_unique<validating_engine>(std::move(inner));
    wrapper->add_views();
    return wrapper;
}

engine& with_priority(engine& opened, read_priority priority) {
    auto* const wrapper = dynamic_cast<validating_engine*>(&opened);
    return wrapper ? wrapper->view(priority) : opened;
}

store_health* health_of(engine& opened) noexcept {
    return inner_interface<store_health>(opened);
}

write_cache* write_cache_of(engine& opened) noexcept {
    return inner_interface<write_cache>(opened);
}

retention_store& retention_store_of(engine& opened) {
    auto* const found = inner_interface<retention_store>(opened);
    if (found == nullptr)
        throw error(errc::unavailable, "this engine cannot apply retention rules");
    return *found;
}

} // namespace streamld::store
