#include "base/deflate.hpp"

#include <algorithm>
#include <new>
#include <utility>
#include <zlib.h>

namespace streamld {

namespace {

constexpr int raw_window_bits = -15; // Negative: without zlib's header and checksum.
constexpr int memory_level = 8;
// Events wait for this on the writer's thread; level 6 takes up to three times as long for a tenth
// less.
constexpr int level = Z_BEST_SPEED;

constexpr std::string_view flush_marker{"\x00\x00\xff\xff", 4};
// DEFLATE, without a file name or a time, from an unknown operating system.
constexpr std::string_view gzip_header{"\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\xff", 10};
constexpr std::string_view empty_final_block{"\x03\x00", 2};
constexpr std::size_t step_bytes = 16 * 1024;

struct deflater {
    z_stream stream{};

    deflater() {
        const int outcome = deflateInit2(
            &stream, level, Z_DEFLATED, raw_window_bits, memory_level, Z_DEFAULT_STRATEGY
        );
        if (outcome != Z_OK) throw std::bad_alloc{};
    }

    deflater(const deflater&) = delete;
    deflater& operator=(const deflater&) = delete;

    ~deflater() { deflateEnd(&stream); }
};

struct inflater {
    z_stream stream{};

    inflater() {
        if (inflateInit2(&stream, raw_window_bits) != Z_OK) throw std::bad_alloc{};
    }

    inflater(const inflater&) = delete;
    inflater& operator=(const inflater&) = delete;

    ~inflater() { inflateEnd(&stream); }

    void read(std::string_view bytes) noexcept {
        stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
        stream.avail_in = static_cast<uInt>(bytes.size());
    }
};

/// Appends `step_bytes` of room at most and has `run` fill it; returns what `run` did.
template <typename Run>
int run_into(std::string& out, std::size_t room, z_stream& stream, Run run) {
    const std::size_t before = out.size();
    out.resize(before + room);
    stream.next_out = reinterpret_cast<Bytef*>(out.data() + before);
    stream.avail_out = static_cast<uInt>(room);
    const int outcome = run();
    out.erase(before + room - stream.avail_out);
    return outcome;
}

/// Takes all of `bytes` and appends what comes of it.
std::optional<inflation_fault>
inflate_into(std::string& out, inflater& with, std::string_view bytes, std::size_t bytes_max) {
    with.read(bytes);
    for (;;) {
        // One byte more than may come tells that there would be more.
        const std::size_t room = std::min(step_bytes, bytes_max - out.size() + 1);
        const int outcome =
            run_into(out, room, with.stream, [&] { return inflate(&with.stream, Z_SYNC_FLUSH); });
        if (out.size() > bytes_max) return inflation_fault::too_large;
        const bool has_more_room = with.stream.avail_out > 0;
        if (outcome == Z_STREAM_END) {
            // Blocks may follow a final one, and refer to it (RFC 7692, 7.2.1): the window stays.
            inflateResetKeep(&with.stream);
            if (with.stream.avail_in == 0) return std::nullopt;
        } else if (outcome != Z_OK && outcome != Z_BUF_ERROR) {
            return inflation_fault::malformed;
        } else if (has_more_room) {
            return std::nullopt;
        }
    }
}

} // namespace

std::string deflate_message(std::string_view text) {
    thread_local deflater with;
    deflateReset(&with.stream);
    with.stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(text.data()));
    with.stream.avail_in = static_cast<uInt>(text.size());
    std::string out;
    std::size_t room =
        deflateBound(&with.stream, static_cast<uLong>(text.size())) + flush_marker.size();
    do {
        run_into(out, room, with.stream, [] { return deflate(&with.stream, Z_SYNC_FLUSH); });
        room = step_bytes;
    } while (with.stream.avail_out == 0);
    out.resize(out.size() - flush_marker.size());
    return out;
}

std::optional<inflation_fault> inflate_message(std::string& message, std::size_t bytes_max) {
    thread_local inflater with;
    inflateReset(&with.stream);
    std::string out;
    auto fault = inflate_into(out, with, message, bytes_max);
    if (!fault) fault = inflate_into(out, with, flush_marker, bytes_max);
    if (fault) return fault;
    // zlib says so where it stands behind a block; elsewhere the message was cut.
    constexpr int at_block_end = 128;
    const bool is_behind_final_block = with.stream.total_in == 0;
    if ((with.stream.data_type & at_block_end) == 0 && !is_behind_final_block)
        return inflation_fault::malformed;
    message = std::move(out);
    return std::nullopt;
}

std::string gzip_encoder::take_header() {
    return std::string(std::exchange(has_started_, true) ? "" : gzip_header);
}

std::string gzip_encoder::compress(std::string_view slice) {
    if (slice.empty()) return {};
    const auto* const bytes = reinterpret_cast<const Bytef*>(slice.data());
    checksum_ = static_cast<std::uint32_t>(crc32_z(checksum_, bytes, slice.size()));
    input_bytes_ += static_cast<std::uint32_t>(slice.size());
    std::string out = take_header() + deflate_message(slice);
    out += flush_marker;
    return out;
}

std::string gzip_encoder::finish() {
    std::string out = take_header();
    out += empty_final_block;
    for (const std::uint32_t field : {checksum_, input_bytes_})
        for (int shift = 0; shift < 32; shift += 8)
            out += static_cast<char>(field >> shift);
    return out;
}

} // namespace streamld
