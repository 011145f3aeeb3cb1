#pragma once
// The interface of a storage engine, as the sum of its roles. Give a component only the role that
// it uses. This interface is not installed, so it can change freely.
//
// Any thread can call an operation, which resumes on the caller's executor. It cannot be cancelled,
// and ends by its deadline. It throws store::error, either in the call or in the wait. An engine
// checks each request object with require_valid(), but the caller must check a name or an offset
// that is a separate argument. The engine must outlive its operations.

#include "store/backend/consumer_store.hpp"
#include "store/backend/log_reader.hpp"
#include "store/backend/log_writer.hpp"
#include "store/backend/retention_store.hpp"
#include "store/backend/rule_store.hpp"
#include "store/backend/store_health.hpp"

namespace streamld::store {

class backend : public log_writer,
                public log_reader,
                public consumer_store,
                public rule_store,
                public retention_store,
                public store_health {
public:
    [[nodiscard]] backend& with_priority(read_priority priority) noexcept override = 0;

    /// A constant random text that all programs on this store share. It is empty if it could not be
    /// stored. Whoever may read the tables has it, so it must grant no access by itself.
    [[nodiscard]] virtual std::string secret() const = 0;

    /// Rejects new work, finishes the accepted work, and joins the engine's threads. Await it
    /// before the destructor, which would block.
    virtual boost::asio::awaitable<void> close() = 0;
};

} // namespace streamld::store
