#pragma once
// Judges appends one after the other, each as if those before it were stored, and gathers what
// they change into one request to the store. The answers hold once that is stored. No waiting.

#include "api/durable/stream_state.hpp"
#include "api/publish/write_admission.hpp"
#include "net/response.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace streamld::api::durable {

struct producer_mark {
    std::int64_t epoch = 0;
    std::int64_t seq = 0;
};

/// One POST. Without events and without a close it only renews the stream's TTL.
struct append_order : grouped_write {
    bool has_body = false; // True also for `[]`, which has no events.
    std::string seq;       // Stream-Seq; empty: none.
    std::string producer;  // The name of its attribute; empty: none.
    producer_mark mark;
};

class append_plan {
public:
    /// The stream exists, and `state` has the attributes that the orders name.
    append_plan(std::string stream, stream_state state);

    void add(const append_order& order);

    [[nodiscard]] bool has_change() const noexcept;

    /// Was something accepted that another writer's append could have made wrong?
    [[nodiscard]] bool depends_on_head() const noexcept { return !change_.attributes.empty(); }

    /// Expects the stream as it was found. Once, after all add().
    [[nodiscard]] store::amend_request take_change() noexcept { return std::move(change_); }

    /// In the order of add(). `head`: the stream's, behind the change.
    [[nodiscard]] std::vector<net::response> take_answers(store::offset_t head);

private:
    struct judged {
        net::response answer;
        // After the append, if no other writer came between. A denied client learns nothing.
        std::optional<store::stream_bounds> bounds;
    };

    [[nodiscard]] net::response judge(const append_order& order);
    [[nodiscard]] net::response accept(const append_order& order);
    void note(const std::string& attribute, const std::string& value);

    stream_state state_; // With all that was accepted.
    store::amend_request change_;
    std::vector<judged> judged_;
};

} // namespace streamld::api::durable
