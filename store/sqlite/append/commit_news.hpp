#pragma once
// What one transaction has to tell the observer, in its order. Part of a write_transaction, on its
// thread.

#include "store/backend/observer.hpp"

namespace streamld::store::sqlite {

class commit_news {
public:
    /// Its views must stay valid until report().
    void add(const store_observer::committed_append& append) { appends_.push_back(append); }

    void add_end(const std::string& stream, offset_t head);
    void add_deletion(const std::string& stream, offset_t head);

    /// Once, behind the commit.
    void report(store_observer& observer);
    void clear() noexcept;

private:
    struct notice {
        store_observer::grown_stream stream;
        std::size_t appends_before = 0;
    };

    store_observer::grown_stream& add_notice(const std::string& stream, offset_t head);

    std::vector<store_observer::committed_append> appends_;
    std::vector<notice> notices_;
};

} // namespace streamld::store::sqlite
