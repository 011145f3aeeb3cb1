// How streams travel between stores: export files, and the messages of mirrors.
#include "fuzz/oracle.hpp"
#include "fuzz/second_parser.hpp"
#include "fuzz/targets.hpp"
#include "mirror/messages.hpp"
#include "store/open/maintenance.hpp"
#include "store/transfer/carrier.hpp"
#include "store/transfer/export_file.hpp"
#include "store/transfer/moving.hpp"
#include "support/temp_dir.hpp"

#include <sstream>

namespace streamld::fuzz {

namespace {

/// No mutation finds a sum, so one is put in place of each empty line, and at the end.
std::string with_sums(std::string_view input) {
    std::string file;
    while (!input.empty()) {
        const auto lines = std::string(take_part(input, "\n\n")) + '\n';
        store::sha256 sum;
        sum.add(lines);
        file += lines + R"({"sha256":")" + store::to_hex(sum.finish());
        file += input.empty() ? "\",\"end\":true}\n" : "\"}\n";
    }
    return file;
}

/// Writes what was read, but for what an import refuses and so no writer is given.
struct export_copy {
    store::export_writer& to;
    std::vector<store::transfer_event>& events;
    bool is_at_end = false;

    void operator()(const auto& record) { to.add(record); }

    void operator()(const store::export_checksum& checksum) { is_at_end = checksum.is_end; }

    void operator()(const store::exported_stream& stream) {
        if (store::is_epoch(stream.info.bounds.epoch)) to.add(stream);
    }

    void operator()(const store::transfer_event& event) {
        if (!store::can_be_stored(event)) return;
        events.push_back(event);
        events.back().is_checked = false;
        to.add(events.back());
    }
};

struct rewritten_export {
    std::string file;
    std::vector<store::transfer_event> events;
};

rewritten_export rewritten(const std::string& file) {
    std::istringstream from(file);
    std::ostringstream to;
    store::export_reader reader(from);
    store::export_writer writer(to, reader.header());
    std::vector<store::transfer_event> events;
    for (export_copy copy{writer, events}; !copy.is_at_end;)
        std::visit(copy, reader.next());
    writer.finish();
    return {to.str(), std::move(events)};
}

store::move_report import_text(const std::string& file, const std::string& url) {
    std::istringstream from(file);
    return store::import_store(from, url);
}

std::string export_text(const std::string& url) {
    std::ostringstream to;
    static_cast<void>(
        store::export_streams(*store::open_carrier(url, store::carrier_use::reading), to, "", {})
    );
    return to.str();
}

template <class Message>
bool survives_encoding(std::optional<Message> (*parse)(std::string_view), std::string_view input) {
    const auto message = parse(input);
    if (!message) return false;
    const auto text = mirror::encode(*message);
    const auto again = parse(text);
    require(again && mirror::encode(*again) == text, "a message survives its text", text);
    return true;
}

} // namespace

bool try_export_lines(std::string_view input) {
    const auto once = unless_refused<store::error>([&] { return rewritten(with_sums(input)); });
    if (!once) return false;
    for (std::string_view rest = once->file; !rest.empty();)
        require(is_json(take_part(rest)), "each line is JSON", once->file);
    const auto twice = rewritten(once->file);
    require(twice.file == once->file, "records survive a file", once->file);
    require(std::ranges::equal(once->events, twice.events, store::is_same), "so do payloads");
    return true;
}

bool try_import(std::string_view input) {
    const auto file = with_sums(input);
    // A store takes milliseconds to make, so only a file of sound lines gets one.
    const auto sent = unless_refused<store::error>([&] { return rewritten(file); });
    if (!sent) return false;
    const tests::temp_dir folder;
    const auto url = "sqlite:" + folder.file("store.db");
    if (!unless_refused<store::error>([&] { return import_text(file, url); })) return false;
    const auto exported = export_text(url);
    require(
        std::ranges::equal(sent->events, rewritten(exported).events, store::is_same),
        "what was imported is exported",
        exported
    );
    require(
        import_text(exported, url).events_there_already == sent->events.size(),
        "a store's own export adds nothing to it"
    );
    return true;
}

bool try_mirror_messages(std::string_view input) {
    return contains(input, "\n") ? survives_encoding(mirror::parse_answer, input)
                                 : survives_encoding(mirror::parse_question, input);
}

} // namespace streamld::fuzz
