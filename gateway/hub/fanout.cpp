#include "hub/fanout.hpp"

#include "base/log.hpp"
#include "hub/hub.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

namespace streamld {

namespace {

constexpr std::size_t block_bytes_max = 128 * 1024;
// Feeds pass over so many changes of other streams at a time, so that they are never far behind.
constexpr std::size_t passed_changes_max = 256;

struct delivery {
    std::string stream;
    wire_format format;
    block_ptr block;
};

/// One followed (stream, format) within one commit: its events run on from block to block.
struct encoding_run {
    wire_format format;
    shard_set shards;
    block_builder builder;

    encoding_run(
        std::string_view stream, std::string_view epoch, const wire_format& how, shard_set who
    )
        : format(how), shards(who), builder(stream, epoch, how) {}
};

store::event_view view_of(const store::store_observer::committed_append& append, std::size_t i) {
    const store::new_event& event = append.events[i];
    store::event_view view;
    view.offset = append.first + static_cast<offset_t>(i);
    view.created_at = append.created_at;
    view.millisecond = append.millisecond;
    view.payload = event.payload;
    if (event.key) view.key = *event.key;
    view.content_type = append.content_type;
    view.is_snapshot = event.is_snapshot;
    return view;
}

/// Collects what each shard is to get from one commit.
class commit_encoder {
public:
    explicit commit_encoder(std::size_t shards) : deliveries_(shards) {}

    std::vector<encoding_run>* runs_of(std::string_view stream) {
        const auto at = runs_.find(stream);
        return at == runs_.end() ? nullptr : &at->second;
    }

    std::vector<encoding_run>& begin(std::string_view stream) {
        return runs_.try_emplace(stream).first->second;
    }

    void
    add(const store::store_observer::committed_append& append, std::vector<encoding_run>& runs) {
        for (encoding_run& run : runs) {
            if (run.builder.epoch() != append.epoch) { // Deleted and made again in this commit.
                finish(append.stream, run);
                run.builder = block_builder{append.stream, append.epoch, run.format};
            }
            for (std::size_t i = 0; i < append.events.size(); ++i) {
                run.builder.add(view_of(append, i));
                if (run.builder.bytes() >= block_bytes_max) finish(append.stream, run);
            }
        }
    }

    std::vector<std::vector<delivery>> finish_all() {
        for (auto& [stream, runs] : runs_)
            for (encoding_run& run : runs)
                finish(stream, run);
        return std::move(deliveries_);
    }

private:
    void finish(std::string_view stream, encoding_run& run) {
        if (run.builder.size() == 0) return;
        const block_ptr block = run.builder.finish(noticed_at_);
        for (std::size_t shard = 0; shard < deliveries_.size(); ++shard)
            if (run.shards[shard])
                deliveries_[shard].push_back({std::string{stream}, run.format, block});
    }

    std::chrono::steady_clock::time_point noticed_at_ = std::chrono::steady_clock::now();
    std::map<std::string_view, std::vector<encoding_run>> runs_;
    std::vector<std::vector<delivery>> deliveries_;
};

} // namespace

std::size_t fanout::add(hub& shard) {
    const std::lock_guard lock{mutex_};
    shards_.push_back(&shard);
    return shards_.size() - 1;
}

void fanout::close() {
    const std::lock_guard lock{mutex_};
    shards_.clear();
    followed_.clear();
}

void fanout::follow(std::size_t shard, const std::string& stream, wire_format format) {
    const std::lock_guard lock{mutex_};
    followed_formats& formats = followed_[stream];
    auto at = std::find_if(formats.begin(), formats.end(), [&](const followed& one) {
        return one.format == format;
    });
    if (at == formats.end()) {
        formats.push_back({format, {}});
        at = std::prev(formats.end());
    }
    at->shards[shard] = true;
}

void fanout::forget(std::size_t shard, const std::string& stream, wire_format format) {
    const std::lock_guard lock{mutex_};
    const auto of_stream = followed_.find(stream);
    if (of_stream == followed_.end()) return;
    followed_formats& formats = of_stream->second;
    for (followed& one : formats)
        if (one.format == format) one.shards[shard] = false;
    const auto is_unused = [](const followed& one) { return one.shards.none(); };
    formats.erase(std::remove_if(formats.begin(), formats.end(), is_unused), formats.end());
    if (formats.empty()) followed_.erase(of_stream);
}

void fanout::follow_pattern(hub& shard, const name_pattern& pattern) {
    const std::lock_guard lock{mutex_};
    patterns_.add(pattern, &shard);
}

void fanout::forget_pattern(hub& shard, const name_pattern& pattern) {
    const std::lock_guard lock{mutex_};
    patterns_.remove(pattern, &shard);
}

template <class Change>
void fanout::wake_feeds(std::span<const Change> changes) {
    const std::lock_guard lock{mutex_};
    if (patterns_.empty()) return;
    changes_since_all_looked_ += changes.size();
    const bool is_for_all = changes_since_all_looked_ >= passed_changes_max;
    if (is_for_all) changes_since_all_looked_ = 0;
    std::set<hub*> concerned;
    for (const Change& one : changes)
        patterns_.visit(one.stream, [&concerned](hub* shard) { concerned.insert(shard); });
    for (hub* const shard : shards_)
        if (is_for_all || concerned.contains(shard))
            boost::asio::post(shard->shard_turn().loop(), [shard] { shard->look_at_journal(); });
}

fanout::followed_formats fanout::followers_of(std::string_view stream) {
    const std::lock_guard lock{mutex_};
    const auto at = followed_.find(stream);
    return at == followed_.end() ? followed_formats{} : at->second;
}

std::vector<hub*> fanout::shards() {
    const std::lock_guard lock{mutex_};
    return shards_;
}

void fanout::committed(std::span<const committed_append> appends) noexcept {
    wake_feeds(appends);
    const std::vector<hub*> shards = this->shards();
    commit_encoder encoder{shards.size()};
    for (const committed_append& append : appends) {
        std::vector<encoding_run>* runs = encoder.runs_of(append.stream);
        if (runs == nullptr) {
            const followed_formats formats = followers_of(append.stream);
            if (formats.empty()) continue;
            runs = &encoder.begin(append.stream);
            for (const followed& one : formats)
                runs->emplace_back(append.stream, append.epoch, one.format, one.shards);
        }
        encoder.add(append, *runs);
    }
    std::vector<std::vector<delivery>> deliveries = encoder.finish_all();
    const std::lock_guard lock{mutex_};
    if (shards_.empty()) return; // Closed meanwhile: their loops may be gone.
    for (std::size_t i = 0; i < shards.size(); ++i) {
        if (deliveries[i].empty()) continue;
        boost::asio::post(
            shards[i]->shard_turn().loop(),
            [shard = shards[i], blocks = std::move(deliveries[i])] {
                for (const delivery& one : blocks)
                    shard->take_block(one.stream, one.format, one.block);
            }
        );
    }
}

bool fanout::is_followed(std::string_view stream) noexcept {
    const std::lock_guard lock{mutex_};
    return followed_.find(stream) != followed_.end();
}

void fanout::grown(std::vector<grown_stream> streams) noexcept {
    wake_feeds<grown_stream>(streams);
    std::erase_if(streams, [this](const grown_stream& one) { return !is_followed(one.stream); });
    if (streams.empty()) return;
    const auto hints = std::make_shared<const std::vector<grown_stream>>(std::move(streams));
    const std::lock_guard lock{mutex_}; // A shard's loop lives as long as it is in the list.
    for (hub* const shard : shards_) {
        boost::asio::post(shard->shard_turn().loop(), [shard, hints] {
            for (const grown_stream& one : *hints)
                shard->take_hint(one);
        });
    }
}

void fanout::look_at_all() noexcept {
    const std::lock_guard lock{mutex_};
    for (hub* const shard : shards_)
        boost::asio::post(shard->shard_turn().loop(), [shard] { shard->look_at_all(); });
}

void fanout::journal_advanced() noexcept {
    const std::lock_guard lock{mutex_};
    for (hub* const shard : shards_)
        boost::asio::post(shard->shard_turn().loop(), [shard] { shard->look_at_journal(); });
}

void fanout::restored() noexcept {
    const std::lock_guard lock{mutex_};
    for (hub* const shard : shards_)
        boost::asio::post(shard->shard_turn().loop(), [shard] { shard->restored(); });
}

void fanout::trimmed(const std::string& stream, offset_t horizon) {
    const std::lock_guard lock{mutex_};
    for (hub* const shard : shards_) {
        boost::asio::post(shard->shard_turn().loop(), [shard, stream, horizon] {
            shard->take_horizon(stream, horizon);
        });
    }
}

void fanout::trouble(boost::system::error_code code, std::string_view what) noexcept {
    on_trouble_(code, what);
}

void fanout::captures_inspected(const store::capture_list& captures) noexcept {
    if (!captures_.update(captures)) return;
    const std::lock_guard lock{mutex_};
    for (hub* const shard : shards_)
        boost::asio::post(shard->shard_turn().loop(), [shard] { shard->refresh_captures(); });
}

void fanout::warning(std::string_view what) noexcept {
    log::write(log::level::warning, "store", std::string{what});
}

} // namespace streamld
