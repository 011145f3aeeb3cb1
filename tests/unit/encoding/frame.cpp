#include "encoding/frame.hpp"

#include "base/deflate.hpp"
#include "base/websocket_frame.hpp"

#include <boost/test/unit_test.hpp>

#include <malloc.h>
#include <string>
#include <vector>

using streamld::block_builder;
using streamld::block_ptr;
using streamld::framing;
using streamld::wire_format;
using streamld::store::event_view;

namespace {

event_view json_event(streamld::offset_t offset, std::string_view payload) {
    event_view event;
    event.offset = offset;
    event.created_at = 1700000000;
    event.millisecond = 123;
    event.payload = payload;
    event.content_type = "application/json";
    return event;
}

wire_format format_of(framing how, bool is_jsonld = false) {
    wire_format format;
    format.how = how;
    if (is_jsonld) format.content = streamld::frame_content::jsonld;
    return format;
}

std::string encode(wire_format format, const event_view& event) {
    block_builder builder{"orders", "0123456789abcdef", format};
    builder.add(event);
    const block_ptr block = builder.finish({});
    return std::string{block->bytes(0, 1)};
}

} // namespace

BOOST_AUTO_TEST_SUITE(encoding_frame)

BOOST_AUTO_TEST_CASE(an_envelope_has_its_members_in_the_contract_s_order) {
    event_view event = json_event(7, R"({"a":1})");
    event.key = "k";
    event.is_snapshot = true;

    BOOST_TEST(
        encode(format_of(framing::item), event) ==
        R"({"streamId":"orders","sequence":7,"isSnapshot":true,"key":"k","createdAt":1700000000,"createdAtMs":1700000000123,"payload":{"a":1}})"
    );
}

BOOST_AUTO_TEST_CASE(an_event_on_a_stream_is_one_block_with_an_id_and_one_line_of_data) {
    const event_view event = json_event(7, "{\r\n\"a\":\r1}");

    BOOST_TEST(
        encode(format_of(framing::sse), event) ==
        "id: 7\ndata: "
        "{\"@type\":\"ReplicationFrame\",\"cursor\":7,\"event\":{\"@type\":\"EventEnvelope\","
        "\"streamId\":\"orders\",\"sequence\":7,\"isSnapshot\":false,\"createdAt\":1700000000,"
        "\"createdAtMs\":1700000000123,\"payload\":{  \"a\": 1}}}\n\n"
    );
}

BOOST_AUTO_TEST_CASE(an_id_can_carry_the_epoch) {
    wire_format format = format_of(framing::sse);
    format.how = framing::sse_with_epoch;

    BOOST_TEST(encode(format, json_event(7, "1")).starts_with("id: 7.0123456789abcdef\n"));
}

BOOST_AUTO_TEST_CASE(a_payload_can_stand_alone) {
    wire_format format = format_of(framing::sse);
    format.content = streamld::frame_content::payload;
    event_view text = json_event(8, "<p>\r\n\n  a</p>\n");
    text.content_type = "text/html";
    event_view bytes = json_event(9, "\xff");
    bytes.content_type = "text/plain";

    BOOST_TEST(encode(format, json_event(7, "{\n\"a\":1}")) == "id: 7\ndata: { \"a\":1}\n\n");
    BOOST_TEST(encode(format, text) == "id: 8\ndata: <p>\ndata: \ndata:   a</p>\ndata: \n\n");
    BOOST_TEST(encode(format, bytes) == "id: 9\ndata: \xEF\xBF\xBD\n\n");
    bytes.content_type = "image/png";
    BOOST_TEST(
        encode(format, bytes) ==
        "id: 9\ndata: {\"@type\":\"xsd:base64Binary\",\"@value\":\"/w==\"}\n\n"
    );
    format.how = framing::line;
    BOOST_TEST(encode(format, json_event(7, "{\"a\":1}")) == "{\"a\":1}\n");
}

BOOST_AUTO_TEST_CASE(a_websocket_message_has_its_length_in_front) {
    const std::string small = encode(format_of(framing::websocket), json_event(1, "1"));
    const std::string large =
        encode(format_of(framing::websocket), json_event(1, '"' + std::string(70'000, 'x') + '"'));

    BOOST_TEST(static_cast<unsigned char>(small[0]) == 0x81);
    BOOST_TEST(static_cast<unsigned char>(small[1]) == 126);
    const std::size_t said =
        static_cast<unsigned char>(small[2]) * 256U + static_cast<unsigned char>(small[3]);
    BOOST_TEST(said == small.size() - 4);
    BOOST_TEST(static_cast<unsigned char>(large[1]) == 127);
    BOOST_TEST(large.substr(10, 2) == "{\"");
}

BOOST_AUTO_TEST_CASE(bytes_that_are_no_json_go_out_as_base64) {
    event_view event = json_event(1, std::string_view{"\x00\xff\n", 3});
    event.content_type = "application/octet-stream";

    BOOST_TEST(
        encode(format_of(framing::line), event) ==
        "{\"streamId\":\"orders\",\"sequence\":1,\"isSnapshot\":false,\"createdAt\":1700000000,"
        "\"createdAtMs\":1700000000123,\"contentType\":\"application/"
        "octet-stream\",\"payload\":{\"@type\":\"xsd:base64Binary\",\"@value\":\"AP8K\"}}\n"
    );
}

BOOST_AUTO_TEST_CASE(what_sql_published_is_checked_before_it_may_be_a_frame) {
    event_view event = json_event(1, "{\"a\":\"\xff\"}");
    event.is_checked = false;

    BOOST_TEST(
        encode(format_of(framing::item), event).find("xsd:base64Binary") != std::string::npos
    );
}

BOOST_AUTO_TEST_CASE(json_ld_frames_are_whole_documents) {
    streamld::set_jsonld_context_url("http://127.0.0.1:1/streamld/context.jsonld");
    event_view linked = json_event(2, R"({"@id":"x"})");
    linked.content_type = "application/ld+json";

    const std::string plain = encode(format_of(framing::sse_bare, true), json_event(1, "[1]"));

    BOOST_TEST(plain.starts_with(
        R"(data: {"@context":"http://127.0.0.1:1/streamld/context.jsonld","@type":"ReplicationFrame")"
    ));
    BOOST_TEST(plain.find(R"("payload":{"@type":"@json","@value":[1]})") != std::string::npos);
    BOOST_TEST(
        encode(format_of(framing::item, true), linked).find(R"("payload":{"@id":"x"})") !=
        std::string::npos
    );
}

BOOST_AUTO_TEST_CASE(linked_data_that_cannot_be_expanded_is_kept_apart) {
    event_view linked = json_event(1, R"({"@context":5,"a":1})");
    linked.content_type = "application/ld+json";

    BOOST_TEST(encode(format_of(framing::item, true), linked)
                   .ends_with(R"("payload":{"@type":"@json","@value":{"@context":5,"a":1}}})"));
    BOOST_TEST(
        encode(format_of(framing::item), linked).ends_with(R"("payload":{"@context":5,"a":1}})")
    );
}

BOOST_AUTO_TEST_CASE(a_run_of_frames_is_one_piece) {
    block_builder builder{"s", "", format_of(framing::line)};
    for (streamld::offset_t offset = 5; offset < 8; ++offset)
        builder.add(json_event(offset, "1"));

    const block_ptr block = builder.finish({});

    BOOST_TEST(block->first() == 5);
    BOOST_TEST(block->last() == 7);
    BOOST_TEST(
        block->bytes(0, 3) == std::string{block->bytes(0, 1)} + std::string{block->bytes(1, 2)} +
                                  std::string{block->bytes(2, 3)}
    );
}

BOOST_AUTO_TEST_CASE(each_frame_keeps_its_key) {
    block_builder builder{"s", "", format_of(framing::line)};
    event_view keyed = json_event(1, "1");
    keyed.key = "left";
    builder.add(keyed);
    builder.add(json_event(2, "1"));
    keyed.key = "right";
    builder.add(keyed);

    const block_ptr block = builder.finish({});

    BOOST_TEST(block->key(0) == "left");
    BOOST_TEST(block->key(1) == "");
    BOOST_TEST(block->key(2) == "right");
}

BOOST_AUTO_TEST_CASE(a_message_is_compressed_where_that_makes_it_shorter) {
    wire_format deflated = format_of(framing::websocket_deflate);
    const event_view small = json_event(1, "1");
    const std::string payload = '"' + std::string(1000, 'x') + '"';
    const event_view large = json_event(2, payload);

    const std::string small_frame = encode(deflated, small);
    const std::string large_frame = encode(deflated, large);

    BOOST_TEST(small_frame == encode(format_of(framing::websocket), small));
    BOOST_TEST(static_cast<unsigned char>(large_frame[0]) == 0xc1);
    const auto head_bytes = streamld::text_frame_header_bytes(large_frame.size() - 4);
    std::string message = large_frame.substr(head_bytes);
    BOOST_TEST(!streamld::inflate_message(message, 10'000).has_value());
    const std::string plain = encode(format_of(framing::websocket), large);
    BOOST_TEST(message == plain.substr(4));
}

BOOST_AUTO_TEST_CASE(a_block_keeps_little_room_that_it_does_not_use) {
    const std::string payload = '"' + std::string(10'000, 'x') + '"';
    block_builder builder{"orders", "0123456789abcdef", format_of(framing::sse)};
    for (std::size_t events = 1; events <= 12; ++events) {
        for (std::size_t i = 0; i < events; ++i)
            builder.add(json_event(7, payload));

        const block_ptr block = builder.finish({});

        const std::size_t used = block->bytes(0, events).size();
        BOOST_TEST(block->memory() <= used + used / 6);
    }
}

BOOST_AUTO_TEST_CASE(each_event_of_a_block_has_its_own_time) {
    block_builder builder{"orders", "", wire_format{}};
    event_view event = json_event(7, "1");
    std::string expected;
    for (const int ms : {0, 0, 1, 1001, 1001, 1}) {
        event.created_at = ms / 1000;
        event.millisecond = static_cast<std::int16_t>(ms % 1000);
        builder.add(event);
        expected += encode(wire_format{}, event);
    }

    BOOST_TEST(builder.frames().bytes(0, builder.size()) == expected);
}

BOOST_AUTO_TEST_CASE(the_blocks_of_a_reused_builder_are_independent) {
    std::string stream = "first";
    std::string epoch = "aa";
    block_builder builder{stream, epoch, format_of(framing::payload)};
    builder.set_latest_through(900);
    event_view event = json_event(7, "1");
    event.key = "k";
    builder.add(event);
    const block_ptr first = builder.finish({});

    stream = "orders";
    epoch = "0123456789abcdef";
    event.key = "other";
    builder.start(stream, epoch, format_of(framing::sse_with_epoch));
    builder.add(event);
    const block_ptr second = builder.finish({});

    BOOST_TEST(first->stream() == "first");
    BOOST_TEST(first->epoch() == "aa");
    BOOST_TEST(first->key(0) == "k");
    BOOST_TEST(first->bytes(0, 1) == "1");
    BOOST_TEST(second->key(0) == "other");
    BOOST_TEST(second->bytes(0, 1) == encode(format_of(framing::sse_with_epoch), event));
}

// Sanitizers bring an allocator of their own.
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
BOOST_AUTO_TEST_CASE(blocks_of_one_small_event_take_no_more_than_they_count) {
    block_builder builder{"orders", "0123456789abcdef", format_of(framing::sse)};
    std::vector<block_ptr> blocks(10'000);
    std::size_t counted = 0;
    const std::size_t before = ::mallinfo2().uordblks;

    for (block_ptr& block : blocks) {
        builder.add(json_event(7, "1"));
        block = builder.finish({});
        counted += block->memory();
    }

    const std::size_t taken = ::mallinfo2().uordblks - before;
    BOOST_TEST(counted >= taken);
    BOOST_TEST(counted <= taken + taken / 8);
}
#endif

BOOST_AUTO_TEST_SUITE_END()
