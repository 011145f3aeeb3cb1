#pragma once
// The list of settings in `streamld serve --help`. The man page and docs/reference/settings.md are
// generated from this text by gateway/package/manual/, which depends on its layout. Any thread.

#include <string>

namespace streamld::app {

/// One section for each group of settings. Each section starts with an empty line.
[[nodiscard]] std::string settings_help();

} // namespace streamld::app
