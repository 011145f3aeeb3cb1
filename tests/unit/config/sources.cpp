#include "config/sources.hpp"

#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

#include <cstdlib>
#include <fstream>
#include <initializer_list>
#include <string>
#include <utility>
#include <vector>

using streamld::app::given_values;
using streamld::app::source_result;

namespace {

std::string joined(const std::vector<std::string>& texts) {
    std::string all;
    for (const std::string& text : texts)
        all += text + "\n";
    return all;
}

struct settings_file {
    streamld::tests::temp_dir folder;
    std::string path = folder.file("a.conf");

    source_result read(std::string_view text) const {
        std::ofstream{path, std::ios::binary} << text;
        source_result result;
        streamld::app::read_file(path, result);
        return result;
    }

    /// What is told of the first fault, behind the path.
    std::string fault_of(std::string_view text) const {
        const source_result result = read(text);
        return result.faults.empty() ? "" : result.faults.front().substr(path.size());
    }
};

struct variable {
    variable(const char* of, const char* value) : name(of) { ::setenv(of, value, 1); }

    variable(const variable&) = delete;
    variable& operator=(const variable&) = delete;

    ~variable() { ::unsetenv(name); }

    const char* name;
};

source_result read_words(std::initializer_list<const char*> words) {
    const std::vector<const char*> all{words};
    return streamld::app::read_sources(all);
}

std::string value_of(const source_result& from, const char* name) {
    const auto found = from.values.find(name);
    return found == from.values.end() ? "(none)" : found->second.back().text;
}

} // namespace

BOOST_AUTO_TEST_SUITE(config_sources)

BOOST_FIXTURE_TEST_CASE(a_line_may_be_written_in_any_usual_way, settings_file) {
    const std::pair<const char*, const char*> lines[] = {
        {"heartbeat = 7s", "7s"},
        {"heartbeat=7s # a comment", "7s"},
        {"  HeartBeat\t=\t7s  \r", "7s"},
        {"\xef\xbb\xbfheartbeat = 7s", "7s"},
        {"# heartbeat = 8s\n\nheartbeat = '7s'", "7s"},
        {"heartbeat = \"7s\" # \"8s\"", "7s"},
        {"heartbeat = \"a \"b\" c#d\"", "a \"b\" c#d"},
        {"heartbeat = \"\"", ""},
    };

    for (const auto& [line, value] : lines) {
        const source_result result = read(line);

        BOOST_TEST(joined(result.faults) == "", line);
        BOOST_TEST(value_of(result, "heartbeat") == value, line);
    }
    BOOST_TEST(value_of(read("Max_Payload = 5"), "max-payload") == "5");
}

BOOST_FIXTURE_TEST_CASE(a_fault_names_its_line_and_the_way_out, settings_file) {
    const std::pair<const char*, const char*> lines[] = {
        {"\n\nheartbeet = 7s", ":3: heartbeet is not a setting; did you mean heartbeat?"},
        {"quite-another = 7s", ":1: quite-another is not a setting"},
        {"listen 127.0.0.1:80", ":1: expected a line of the form `name = value`"},
        {"[limits]", ":1: [sections] are not supported; remove this line"},
        {"heartbeat = \"7s", ":1: the closing quote is missing"},
        {"store = postgres://u:a#b@h/d", ":1: a value that contains # must be in quotes"},
        {"drain = 1s\ndrain = 2s", ":2: drain is already set on an earlier line"},
        {"config = other.conf", ":1: a config file cannot include another config file"},
    };

    for (const auto& [text, fault] : lines)
        BOOST_TEST(fault_of(text) == fault, text);
}

BOOST_FIXTURE_TEST_CASE(a_file_that_cannot_be_read_is_told_with_the_cause, settings_file) {
    const std::string utf16("l\0i\0s\0t\0e\0n\0", 12);
    BOOST_TEST(joined(read(utf16).faults).find("UTF-16") != std::string::npos);

    source_result missing;
    streamld::app::read_file("/nowhere/a.conf", missing);
    BOOST_TEST(joined(missing.faults).find("No such file") != std::string::npos);
}

// As where a key was pasted in place of its file's name.
BOOST_FIXTURE_TEST_CASE(a_piece_of_a_key_in_the_file_is_not_shown, settings_file) {
    const source_result result =
        read("jwt-keys = -----BEGIN KEY-----\nMIIEvQIBADANBgkqhkiG9w0\nqhki/G9w0=\nhkiGw==\nTail=\n"
        );

    BOOST_TEST(result.faults.size() == 4U);
    for (const char* piece : {"MII", "hki", "Tail"})
        BOOST_TEST(joined(result.faults).find(piece) == std::string::npos, piece);
}

BOOST_FIXTURE_TEST_CASE(
    options_count_more_than_variables_and_those_more_than_the_file, settings_file
) {
    static_cast<void>(read("drain = 1s\nheartbeat = 1s\nmax-body = 1\nallow-origin = http://a\n"));
    const variable config{"STREAMLD_CONFIG", path.c_str()};
    const variable drain{"STREAMLD_DRAIN", "2s"};
    const variable heartbeat{"STREAMLD_HEARTBEAT", "2s"};
    const variable origins{"STREAMLD_ALLOW_ORIGIN", "http://b, http://c"};
    const variable empty{"STREAMLD_MAX_BODY", ""};

    const source_result result = read_words({"--drain=3s"});

    BOOST_TEST(joined(result.faults) == "");
    BOOST_TEST(value_of(result, "drain") == "3s");
    BOOST_TEST(value_of(result, "heartbeat") == "2s");
    BOOST_TEST(value_of(result, "max-body") == "1");
    BOOST_REQUIRE(result.values.at("allow-origin").size() == 2U);
    BOOST_TEST(result.values.at("allow-origin").front().text == "http://b");
    BOOST_TEST(result.values.count("config") == 0U);
}

BOOST_AUTO_TEST_CASE(wrong_options_are_all_told_each_with_its_neighbour) {
    const source_result result = read_words(
        {"--lisen=1", "--heartbeet", "5s", "--bogus-thing", "--drain", "--max-body", "1", "x"}
    );

    BOOST_TEST(
        joined(result.faults) == "--lisen is not an option; did you mean --listen?\n"
                                 "--heartbeet is not an option; did you mean --heartbeat?\n"
                                 "--bogus-thing is not an option\n"
                                 "--drain needs a value\n"
                                 "'x' is not an option\n"
    );
}

// People have variables that begin so.
BOOST_AUTO_TEST_CASE(a_strange_variable_is_no_fault) {
    const variable slip{"STREAMLD_HEARTBEET", "5s"};
    const variable other{"STREAMLD_SERVICE_HOST", "10.0.0.1"};

    const source_result result = read_words({});

    BOOST_TEST(joined(result.faults) == "");
    BOOST_TEST(
        joined(result.warnings) ==
        "STREAMLD_HEARTBEET is not a setting; did you mean STREAMLD_HEARTBEAT?\n"
    );
}

BOOST_AUTO_TEST_CASE(a_port_variable_gets_a_suggestion_unless_kubernetes_set_it) {
    {
        const variable guess{"STREAMLD_PORT", "9000"};
        BOOST_TEST(
            joined(read_words({}).warnings) ==
            "STREAMLD_PORT is not a setting; did you mean STREAMLD_LISTEN?\n"
        );
    }
    const variable service{"STREAMLD_PORT", "tcp://10.0.0.1:8080"};
    BOOST_TEST(joined(read_words({}).warnings) == "");
}

// As in STREAMLD_TOKENS=$TOKENS without such a variable.
BOOST_AUTO_TEST_CASE(an_empty_variable_for_a_file_of_secrets_is_kept) {
    const variable tokens{"STREAMLD_TOKENS", ""};

    BOOST_TEST(value_of(read_words({}), "tokens") == "");
}

BOOST_AUTO_TEST_SUITE_END()
