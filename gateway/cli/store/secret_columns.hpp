#pragma once
// Guesses from a column's name whether it holds a password or key, for a warning of
// `streamld capture`. Any thread.

#include <string_view>

namespace streamld::app {

[[nodiscard]] bool is_secret_column(std::string_view name);

} // namespace streamld::app
