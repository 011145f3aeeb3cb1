#include "cli/commands.hpp"
#include "cli/static_runtime.hpp"

#include <span>

int main(int count, char** words) {
#ifdef STREAMLD_STATIC
    streamld::app::prepare_static_runtime();
#endif
    const std::span<const char* const> all{words, static_cast<std::size_t>(count)};
    return streamld::app::run_command(all.subspan(all.empty() ? 0 : 1));
}
