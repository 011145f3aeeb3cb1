#include "cli/client/private_gateway.hpp"

#include "server/store_start.hpp"
#include "store/common/secret.hpp"
#include "store/open/maintenance.hpp"
#include "store/open/open_store.hpp"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <stdexcept>
#include <string_view>
#include <sys/auxv.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>
#include <vector>

namespace streamld::app {

namespace {

/// A container may have no writable /tmp, so the current directory is the fallback.
std::string new_private_folder() {
    std::error_code ignored; // The path is then empty.
    for (const auto& parent : {std::filesystem::temp_directory_path(ignored), {}}) {
        std::string path = (parent / "streamld-XXXXXX").string();
        if (::mkdtemp(path.data()) != nullptr) return path;
    }
    throw std::system_error(
        errno,
        std::generic_category(),
        "cannot create a temporary directory; set TMPDIR to a writable directory"
    );
}

/// The settings of a gateway that serves for good are not for this one.
std::vector<char*> environment_without_settings() {
    std::vector<char*> kept;
    for (char** each = environ; *each != nullptr; ++each)
        if (!std::string_view{*each}.starts_with("STREAMLD_")) kept.push_back(*each);
    kept.push_back(nullptr);
    return kept;
}

/// In the new process: becomes the gateway, or ends.
[[noreturn]] void become_gateway(char* const* arguments, char* const* variables, int output) {
    ::prctl(PR_SET_PDEATHSIG, SIGTERM); // Whatever way the command ends, it leaves nothing running.
    ::setpgid(0, 0);                    // Ctrl-C is for the command, which needs it to the end.
    ::dup2(output, STDOUT_FILENO);
    ::execve("/proc/self/exe", arguments, variables);
    // Without /proc, as in a chroot, use the path that this process was started with.
    ::execve(reinterpret_cast<const char*>(::getauxval(AT_EXECFN)), arguments, variables);
    ::_exit(EXIT_FAILURE);
}

/// The address in `listening on http://127.0.0.1:40123`, its first line; empty if it has ended.
std::string read_url(int its_output) {
    constexpr std::string_view mark = "listening on ";
    std::string line;
    for (char c = 0; c != '\n';) {
        const ssize_t size = ::read(its_output, &c, 1);
        if (size == 0 || (size < 0 && errno != EINTR)) return {};
        if (size > 0 && c != '\n') line += c;
    }
    return line.starts_with(mark) ? line.substr(mark.size()) : std::string{};
}

void require_store(const std::string& store) {
    const std::string fault = store::fault_of_store_url(store);
    if (!fault.empty()) throw std::runtime_error("--store is not valid: " + fault);
    // A slip of the pen must not make a new one.
    if (!store::is_postgres_url(store) && !std::filesystem::exists(store::sqlite_path(store)))
        throw std::runtime_error(
            "there is no store at " + store::sqlite_path(store) +
            "; check the path, or create the store with streamld serve"
        );
}

std::string migrated_copy(const std::string& store, const std::string& folder) {
    const std::string copy = folder + "/copy.db";
    store::back_up(store, copy);
    std::filesystem::permissions(
        copy, std::filesystem::perms::owner_write, std::filesystem::perm_options::add
    );
    store::migrate("sqlite:" + copy);
    return "sqlite:" + copy;
}

} // namespace

private_gateway::private_gateway(const std::string& store, store_use use) {
    require_store(store);
    folder_ = new_private_folder();
    try {
        const bool needs_copy = use == store_use::reading && !store::is_postgres_url(store) &&
                                store::needs_migration(store);
        start(needs_copy ? migrated_copy(store, folder_) : store, use);
    } catch (...) {
        end();
        throw;
    }
}

private_gateway::~private_gateway() {
    end();
}

void private_gateway::start(const std::string& store, store_use use) {
    std::ofstream{token_file()} << store::new_secret()
                                << R"( {"publish":["*"],"subscribe":["*"],"admin":true})"
                                << "\n";
    std::vector<std::string> words{"streamld", "serve", "--store", store, "--tokens", token_file()};
    for (const char* const word : {"--listen", "127.0.0.1:0", "--shards", "1", "--drain", "0s"})
        words.emplace_back(word);
    words.insert(words.end(), {"--log-level", "error"});
    // Reading a backup must neither trim nor migrate it.
    words.insert(words.end(), {"--apply-retention", "off", "--migrate", "off"});
    std::vector<char*> arguments;
    for (std::string& word : words)
        arguments.push_back(word.data());
    arguments.push_back(nullptr);
    std::vector<char*> variables = environment_without_settings();
    std::string reader_mark = std::string(private_reader_variable) + "=1";
    if (use != store_use::writing) variables.insert(variables.begin(), reader_mark.data());
    std::array<int, 2> pipe{};
    if (::pipe2(pipe.data(), O_CLOEXEC) != 0)
        throw std::system_error(errno, std::generic_category(), "cannot create a pipe");
    output_ = pipe[0];
    process_ = ::fork();
    if (process_ == 0) become_gateway(arguments.data(), variables.data(), pipe[1]);
    ::close(pipe[1]);
    if (process_ > 0) url_ = read_url(output_);
    if (url_.empty()) throw std::runtime_error("the store could not be opened");
}

void private_gateway::end() noexcept {
    if (process_ > 0) {
        ::kill(process_, SIGTERM);
        while (::waitpid(process_, nullptr, 0) < 0 && errno == EINTR) {
        }
    }
    if (output_ >= 0) ::close(output_);
    std::error_code ignored;
    std::filesystem::remove_all(folder_, ignored);
}

} // namespace streamld::app
