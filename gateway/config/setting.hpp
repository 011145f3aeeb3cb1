#pragma once
// One row of the table of settings: how a setting is called everywhere (`--heartbeat`,
// `STREAMLD_HEARTBEAT`, `heartbeat =` in the file), read, printed and changed while serving. The
// functions below make the usual kinds of rows; the files beside this one hold the rows, a file for
// each subject. Constant; any thread.

#include "base/units.hpp"
#include "config/config.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace streamld::app {

struct setting {
    std::string name;       // Lower case, with dashes.
    std::string value_name; // The placeholder in --help, such as SIZE.
    std::string help;       // Complete sentences, for --help and the manual.
    std::string shown_default = {};
    bool is_list = false;       // May be given several times; each time adds a value.
    bool is_flag = false;       // On the command line its name alone means "on".
    bool is_reloadable = false; // SIGHUP changes it; else it needs a restart.
    bool names_secrets = false; // A file of secrets, and some give the secret itself by mistake.
    bool rejects_empty_variable = false;         // Ignoring one could leave the gateway open.
    std::string_view list_separators = ", \t\n"; // Between the values in a variable.
    // Whether what it belongs to is on. Only a restart turns that on or off, since it decides how
    // each connection was begun.
    bool (*is_door_on)(const config& of) = nullptr;

    // Returns what is wrong with the text ("must be on or off"), or nothing.
    std::function<std::string(const std::string& text, config& to)> read = {};
    // As the file would have it, a text for each value; empty where it is not set.
    std::function<std::vector<std::string>(const config& from)> print = {};
    std::function<void(const config& from, config& to)> copy = {};
    // Before the first value of a list is read, what is there by default goes.
    std::function<void(config& to)> clear = {};
    // For a screen: a value without its passwords.
    std::string (*without_secrets)(const std::string& text) = nullptr;
};

struct setting_group {
    std::string title;
    std::vector<setting> settings;
};

/// The row, but SIGHUP changes it. The part that uses it must take new values while it runs.
[[nodiscard]] inline setting reloadable(setting row) {
    row.is_reloadable = true;
    return row;
}

/// A reloadable row, except that only a restart turns authentication on or off.
[[nodiscard]] inline setting turns_authentication_on(setting row) {
    row.is_door_on = [](const config& of) { return of.credentials.are_given(); };
    row.rejects_empty_variable = true;
    return reloadable(std::move(row));
}

/// The same for a row that names a file of secrets.
[[nodiscard]] inline setting holds_secrets(setting row) {
    row.names_secrets = true;
    return turns_authentication_on(std::move(row));
}

/// How --help shows a setting: {"public-url", "URL"}.
struct option_syntax {
    std::string name;
    std::string value_name;
};

template <class Value>
struct bounds {
    Value least;
    Value most;
};

// Each returns what is wrong, or nothing, and writes `to` only if nothing is.
std::string read_number(const std::string& text, bounds<std::size_t> within, std::size_t& to);
std::string read_size(const std::string& text, bounds<std::size_t> within, std::size_t& to);
std::string read_duration(
    const std::string& text, bounds<std::chrono::milliseconds> within, std::chrono::milliseconds& to
);
std::string read_on_or_off(const std::string& text, bool& to);
std::string read_flag(const std::string& text, bool& to); // Also accepts `true`, `1` and the like.

// The accepted range, for help and errors: "from 1B to 16MiB".
[[nodiscard]] std::string number_range(bounds<std::size_t> within);
[[nodiscard]] std::string size_range(bounds<std::size_t> within);
[[nodiscard]] std::string duration_range(bounds<std::chrono::milliseconds> within);

// ---------------------------------------------------------------- kinds of rows

// `field` is a generic lambda that returns the member, so that it serves reading and printing:
//     [](auto& all) -> auto& { return all.api.heartbeat; }

/// Holds such a lambda without its type, so that a kind of row is compiled only once.
template <class Value>
class config_field {
public:
    template <class Field>
    config_field(Field /*field*/)
        : writable_([](config& all) -> Value& { return Field{}(all); }),
          readable_([](const config& all) -> const Value& { return Field{}(all); }) {}

    Value& operator()(config& all) const { return writable_(all); }

    const Value& operator()(const config& all) const { return readable_(all); }

private:
    Value& (*writable_)(config&);
    const Value& (*readable_)(const config&);
};

/// `read`: text and member, returns what is wrong. `print`: the member's value as text. A member
/// that prints as nothing is not set.
template <class Field, class Read, class Print>
setting one_value(option_syntax option, std::string help, Field field, Read read, Print print) {
    setting row{std::move(option.name), std::move(option.value_name), std::move(help)};
    row.read = [=](const std::string& text, config& to) { return read(text, field(to)); };
    row.print = [=](const config& from) {
        const std::string text = print(field(from));
        return text.empty() ? std::vector<std::string>{} : std::vector<std::string>{text};
    };
    row.copy = [=](const config& from, config& to) { field(to) = field(from); };
    row.shown_default = print(field(default_config()));
    return row;
}

/// The same for a member that is a vector; `read` appends to it.
template <class Field, class Read, class Print>
setting list_setting(option_syntax option, std::string help, Field field, Read read, Print print) {
    setting row{std::move(option.name), std::move(option.value_name), std::move(help)};
    row.is_list = true;
    row.clear = [=](config& to) { field(to).clear(); };
    row.read = [=](const std::string& text, config& to) { return read(text, field(to)); };
    row.print = [=](const config& from) {
        std::vector<std::string> texts;
        for (const auto& value : field(from))
            texts.push_back(print(value));
        return texts;
    };
    row.copy = [=](const config& from, config& to) { field(to) = field(from); };
    for (const auto& value : field(default_config()))
        row.shown_default += (row.shown_default.empty() ? "" : " ") + print(value);
    return row;
}

inline setting number_setting(
    std::string name,
    const std::string& help,
    bounds<std::size_t> within,
    config_field<std::size_t> field
) {
    return one_value(
        {std::move(name), "N"},
        help + " Accepts values " + number_range(within) + ".",
        field,
        [=](const std::string& text, std::size_t& to) { return read_number(text, within, to); },
        [](std::size_t value) { return std::to_string(value); }
    );
}

// `streamld check` prints sizes in bytes and durations in milliseconds, because scripts parse its
// output. The help shows defaults in the largest unit.

inline setting size_setting(
    std::string name,
    const std::string& help,
    bounds<std::size_t> within,
    config_field<std::size_t> field
) {
    setting row = one_value(
        {std::move(name), "SIZE"},
        help + " Accepts values " + size_range(within) + ".",
        field,
        [=](const std::string& text, std::size_t& to) { return read_size(text, within, to); },
        [](std::size_t value) { return std::to_string(value); }
    );
    row.shown_default = format_size(static_cast<std::int64_t>(field(default_config())));
    return row;
}

inline setting duration_setting(
    std::string name,
    const std::string& help,
    bounds<std::chrono::milliseconds> within,
    config_field<std::chrono::milliseconds> field
) {
    using std::chrono::milliseconds;
    setting row = one_value(
        {std::move(name), "DURATION"},
        help + " Accepts values " + duration_range(within) + ".",
        field,
        [=](const std::string& text, milliseconds& to) { return read_duration(text, within, to); },
        [](milliseconds value) { return std::to_string(value.count()) + "ms"; }
    );
    row.shown_default = format_duration(field(default_config()));
    return row;
}

inline setting on_off_setting(std::string name, std::string help, config_field<bool> field) {
    return one_value(
        {std::move(name), "on|off"},
        std::move(help),
        field,
        &read_on_or_off,
        [](bool value) { return std::string(value ? "on" : "off"); }
    );
}

/// An option that needs no value on the command line.
inline setting flag_setting(std::string name, const std::string& help, config_field<bool> field) {
    setting row = on_off_setting(
        std::move(name), help + " In the config file or the environment, use the value `on`.", field
    );
    row.read = [field](const std::string& text, config& to) { return read_flag(text, field(to)); };
    row.is_flag = true;
    row.shown_default.clear();
    return row;
}

/// One of a few words.
template <class Value, class Field>
setting choice_setting(
    std::string name,
    std::string help,
    std::vector<std::pair<std::string, Value>> words,
    Field field
) {
    const auto read = [words](const std::string& text, Value& to) {
        std::string all;
        for (const auto& [word, value] : words) {
            if (word == text) {
                to = value;
                return std::string{};
            }
            const bool is_last = &word == &words.back().first;
            all += (all.empty() ? "" : is_last ? " or " : ", ") + word;
        }
        return "must be " + all + ", not '" + text + "'";
    };
    const auto print = [words](Value value) {
        for (const auto& [word, meant] : words)
            if (meant == value) return word;
        return std::string{};
    };
    std::string choices;
    for (const auto& choice : words)
        choices += (choices.empty() ? "" : "|") + choice.first;
    return one_value({std::move(name), choices}, std::move(help), field, read, print);
}

/// Any text, put into the member by `read`; see one_value().
template <class Field, class Read>
setting text_setting(option_syntax option, std::string help, Field field, Read read) {
    return one_value(std::move(option), std::move(help), field, read, [](const std::string& value) {
        return value;
    });
}

/// The name of a file. One that is given as nothing, by a script whose variable is not set, is a
/// fault: what the file would have forbidden must not be allowed by mistake.
inline setting file_setting(std::string name, std::string help, config_field<std::string> field) {
    return text_setting(
        {std::move(name), "FILE"},
        std::move(help),
        field,
        [](const std::string& given, std::string& to) {
            to = given;
            return std::string(given.empty() ? "is empty; specify a file" : "");
        }
    );
}

} // namespace streamld::app
