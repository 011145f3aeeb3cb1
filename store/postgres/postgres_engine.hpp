#pragma once
// The Postgres engine: works on a loop and thread of its own, where libpq never blocks.

#include "store/backend/backend.hpp"
#include "store/backend/observer.hpp"
#include "store/options.hpp"

#include <memory>
#include <string>

namespace streamld::store::postgres {

/// `host=... dbname=...`, the other form that libpq takes.
[[nodiscard]] bool is_keyword_list(const std::string& text) noexcept;

/// What is wrong with the URL, in libpq's words; empty: nothing.
[[nodiscard]] std::string fault_of_url(const std::string& url);

[[nodiscard]] std::unique_ptr<backend>
open_postgres_engine(const std::string& url, const open_options& options, store_observer& observer);

} // namespace streamld::store::postgres
