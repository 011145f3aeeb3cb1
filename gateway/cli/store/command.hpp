#pragma once
// The commands that work directly on a store. Each is defined in the file of the same name, and
// calls the store library for the actual work. Main thread.

#include "cli/common/command.hpp"

namespace streamld::app {

[[nodiscard]] command backup_command();
[[nodiscard]] command verify_command();
[[nodiscard]] command restore_command();
[[nodiscard]] command export_command();
[[nodiscard]] command import_command();
[[nodiscard]] command migrate_command();
[[nodiscard]] command capture_command();
[[nodiscard]] command sql_command();

/// Makes the command require a store, as --store or as the first operand. In both cases, the
/// command receives it as the option "store", and it does not count as an operand.
[[nodiscard]] command with_store(command definition);

} // namespace streamld::app
