// The command line: `--name value`, `--name=value`, and flags. Boost's parser stops at the first
// fault; this one goes on, so that one call shows all.

#include "base/nearest_word.hpp"
#include "config/sources.hpp"
#include "config/table.hpp"

#include <optional>

namespace streamld::app {

namespace {

class option_reader {
public:
    option_reader(std::span<const char* const> words, source_result& to)
        : words_(words.begin(), words.end()), to_(to) {}

    void read() {
        for (; at_ < words_.size(); ++at_) {
            const std::string& word = words_[at_];
            if (word == "--help" || word == "-h")
                to_.wants_help = true;
            else if (word.starts_with("--"))
                read_option(word.substr(2));
            else
                strays_.push_back(word);
        }
        tell_of_strays();
    }

private:
    void read_option(const std::string& word) {
        const std::size_t equals = word.find('=');
        const std::string name = word.substr(0, equals);
        std::optional<std::string> value;
        if (equals != std::string::npos) value = word.substr(equals + 1);
        const setting* const row = find_exactly(name);
        const bool is_known = row != nullptr || name == "config";
        const bool is_flag = row != nullptr && row->is_flag;
        if (!value && is_flag) value = "on";
        if (!value && at_ + 1 < words_.size() && !words_[at_ + 1].starts_with("--"))
            value = words_[++at_]; // Also behind an unknown name: it is not a fault of its own.
        if (!is_known)
            to_.faults.push_back("--" + name + " is not an option" + suggestion(name));
        else if (!value)
            to_.faults.push_back("--" + name + " needs a value");
        else
            give(name, row != nullptr && row->is_list, *value);
    }

    void give(const std::string& name, bool is_list, const std::string& value) {
        std::vector<given_value>& given = to_.values[name];
        if (!given.empty() && !is_list) to_.faults.push_back("--" + name + " is specified twice");
        given.push_back({value, "--" + name});
    }

    /// Beside the files of secrets a stray word may be a piece of one.
    void tell_of_strays() {
        bool is_shown = true;
        for (const auto& [name, given] : to_.values)
            if (const setting* const row = find_setting(name)) is_shown &= !row->names_secrets;
        for (const std::string& word : strays_)
            to_.faults.push_back(
                is_shown ? "'" + word + "' is not an option"
                         : "unexpected argument (not shown, because it may be a secret); --tokens, "
                           "--jwt-keys and --webhooks each accept one file name"
            );
    }

    /// Here a name is written as --help has it.
    static const setting* find_exactly(const std::string& name) {
        const setting* const found = find_setting(name);
        return found != nullptr && found->name == name ? found : nullptr;
    }

    static std::string suggestion(const std::string& name) {
        const std::string nearest = nearest_setting(name);
        return nearest.empty() ? nearest : did_you_mean("--" + nearest);
    }

    std::vector<std::string> words_;
    std::size_t at_ = 0;
    std::vector<std::string> strays_;
    source_result& to_;
};

} // namespace

void read_options(std::span<const char* const> arguments, source_result& to) {
    option_reader(arguments, to).read();
}

} // namespace streamld::app
