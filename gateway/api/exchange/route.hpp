#pragma once
// A method and a path, with the permission that they require and their handler. The constructor
// takes the permission, so a route cannot omit it. Constant; any thread.

#include "api/exchange/exchange.hpp"

#include <span>
#include <stdexcept>

namespace streamld::api {

using auth::right;
using name_list = std::vector<std::string_view>;
using offer_list = std::span<const representation>;

enum class trait {
    refused_in_drain,           // Every method except GET has this trait by default.
    accepts_webhooks,           // A signature can replace the token, and a broker can ask first.
    accepts_streaming_put,      // `curl -T -` sends PUT instead of POST.
    ignores_query,              // Pages add a query such as ?v=2 to a file to bypass caches.
    ignores_unknown_parameters, // Otherwise they are an error.
};

class route {
public:
    /// GET also serves HEAD. In `path`, {s} is a stream, for which `permission` is then checked,
    /// and {c} is a consumer. The handler gets all variables in exchange::names.
    route(std::string_view verb, std::string_view path, right permission, handler run)
        : method(verb), pattern(path), needed(permission), answer(run) {
        if (path.starts_with("/streams/{") && !path.starts_with("/streams/{s}"))
            throw std::logic_error("write the stream as {s}, or its permission is not checked");
        if (method != "GET") with(trait::refused_in_drain);
    }

    route& with(trait added) noexcept {
        traits_ |= 1U << std::to_underlying(added);
        return *this;
    }

    route& with_query(name_list names) noexcept {
        query_names = std::move(names);
        return *this;
    }

    /// `choose` returns the forms from which Accept selects, the default first. Its argument is the
    /// query, still encoded.
    route& with_offers(offer_list (*choose)(std::string_view)) noexcept {
        offers = choose;
        return *this;
    }

    [[nodiscard]] bool has(trait wanted) const noexcept {
        return (traits_ >> std::to_underlying(wanted) & 1U) != 0;
    }

    /// The other POST routes, for tickets and mirrors, only read.
    [[nodiscard]] bool is_write() const noexcept {
        return needed == right::publish || method == "PUT" || method == "DELETE";
    }

    /// True if a response that exceeds the memory budget is dropped and made again later.
    /// Monitoring and the dashboard's files do not depend on that budget.
    [[nodiscard]] bool is_repeatable() const noexcept {
        return method == "GET" && needed != right::public_ && needed != right::monitor;
    }

    std::string_view method;
    std::string_view pattern;
    right needed;
    handler answer;
    name_list query_names;
    offer_list (*offers)(std::string_view query) = nullptr;

private:
    unsigned traits_ = 0;
};

using route_list = std::vector<route>;

} // namespace streamld::api
