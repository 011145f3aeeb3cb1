#pragma once
// The reads that are filling a cache, so that other readers can wait instead of repeating them.
// A waiter gets no result: it checks the cache again. One reader's failure or cancellation
// therefore does not affect another. Single thread.

#include "base/wakeup.hpp"
#include "store/event.hpp"

#include <list>
#include <memory>
#include <string>
#include <vector>

namespace streamld {

class running_reads {
public:
    /// A reader waits at most this often before it reads for itself. Otherwise, readers whom the
    /// cache cannot serve would all run one after another.
    static constexpr int waits_max = 3;

    /// Announces a read that serves the numbers from `first` to `last`, until it is destroyed.
    class scope {
    public:
        scope(running_reads& owner, std::string stream, store::offset_t first, store::offset_t last)
            : owner_(owner), stream_(std::move(stream)), first_(first), last_(last),
              place_(owner.running_.insert(owner.running_.end(), this)) {}

        scope(const scope&) = delete;
        scope& operator=(const scope&) = delete;

        ~scope() {
            owner_.running_.erase(place_);
            for (const auto& waiter : waiters_)
                waiter->notify();
        }

    private:
        friend class running_reads;
        running_reads& owner_;
        std::string stream_;
        store::offset_t first_;
        store::offset_t last_;
        std::list<scope*>::iterator place_;
        std::vector<std::shared_ptr<wakeup>> waiters_;
    };

    explicit running_reads(turn& owner) noexcept : turn_(owner) {}

    /// Returns a wakeup for the end of a read that serves `number`, or null if none is running.
    [[nodiscard]] std::shared_ptr<wakeup> join(const std::string& stream, store::offset_t number) {
        for (scope* const read : running_)
            if (read->first_ <= number && number <= read->last_ && read->stream_ == stream)
                return read->waiters_.emplace_back(std::make_shared<wakeup>(turn_));
        return nullptr;
    }

private:
    turn& turn_;
    std::list<scope*> running_;
};

} // namespace streamld
