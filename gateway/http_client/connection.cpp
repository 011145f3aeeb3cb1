#include "http_client/connection.hpp"

#include "base/ascii.hpp"
#include "base/split.hpp"
#include "http_client/secure_url.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <curl/curl.h>
#include <exception>
#include <new>
#include <stdexcept>

namespace streamld::http_client {

namespace {

using steady = std::chrono::steady_clock;

/// libcurl wants this once, before the first handle and while there is one thread.
void begin_libcurl() {
    std::signal(SIGPIPE, SIG_IGN); // OpenSSL may write to a connection that was closed.
    static const CURLcode begun = curl_global_init(CURL_GLOBAL_DEFAULT);
    if (begun != CURLE_OK) throw std::runtime_error("libcurl could not be initialized");
}

using header_list = std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)>;

header_list headers_of(const request& what, const std::string& token) {
    header_list all{nullptr, &curl_slist_free_all};
    const auto add = [&all](const std::string& line) {
        curl_slist* const longer = curl_slist_append(all.get(), line.c_str());
        if (longer == nullptr) throw std::bad_alloc();
        (void)all.release(); // It is part of the longer one.
        all.reset(longer);
    };
    if (!token.empty()) add("Authorization: Bearer " + token);
    for (const std::string& line : what.headers)
        add(line);
    return all;
}

std::optional<certificate_time> certificate_of(CURL* curl) {
    const curl_certinfo* chain = nullptr;
    curl_easy_getinfo(curl, CURLINFO_CERTINFO, &chain);
    if (chain == nullptr || chain->num_of_certs == 0) return std::nullopt;
    const auto time_in = [chain](std::string_view name) {
        for (const curl_slist* line = chain->certinfo[0]; line != nullptr; line = line->next)
            if (std::string_view{line->data}.starts_with(name))
                return curl_getdate(line->data + name.size(), nullptr);
        return std::time_t{-1};
    };
    const std::time_t from = time_in("Start date:");
    const std::time_t until = time_in("Expire date:");
    if (from < 0 || until < 0) return std::nullopt;
    using clock = std::chrono::system_clock;
    return certificate_time{clock::from_time_t(from), clock::from_time_t(until)};
}

/// libcurl has one code for all failed handshakes. Only its message tells whether the peer closed
/// the connection, as a TCP proxy does while its gateway restarts.
bool is_handshake_cut(std::string_view cause) {
    constexpr std::array<std::string_view, 5> signs{
        "SSL_ERROR_SYSCALL",
        "SSL_ERROR_ZERO_RETURN",
        "unexpected eof",
        "reset by peer",
        "Broken pipe"};
    return std::ranges::any_of(signs, [cause](std::string_view sign) {
        return cause.find(sign) != std::string_view::npos;
    });
}

trouble trouble_of(CURLcode code, long os_error, std::string_view cause, bool is_silent) {
    // The peer accepted the connection, and reset it before libcurl saw that it was established.
    if (code == CURLE_COULDNT_CONNECT && os_error == ECONNRESET) return trouble::cut;
    switch (code) {
    case CURLE_COULDNT_RESOLVE_PROXY:
    case CURLE_COULDNT_RESOLVE_HOST:
    case CURLE_COULDNT_CONNECT:
    case CURLE_OPERATION_TIMEDOUT: // Only connecting has a time of libcurl's own.
        return trouble::unreachable;
    case CURLE_SSL_CONNECT_ERROR:
        return is_handshake_cut(cause) ? trouble::cut : trouble::no_tls;
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CACERT_BADFILE:
    case CURLE_SSL_ISSUER_ERROR:
        return trouble::untrusted;
    default:
        return is_silent ? trouble::silent : trouble::cut;
    }
}

std::string text_of(trouble why, const target& to, const std::string& cause) {
    const std::string where = to.name();
    switch (why) {
    case trouble::unreachable:
        return "cannot connect to " + where + " (" + cause +
               "); start a gateway there (streamld serve), or check the URL";
    case trouble::untrusted:
        return "cannot verify the TLS certificate of " + where + " (" + cause +
               "); to trust a private certificate, add --ca FILE";
    case trouble::no_tls:
        return "the TLS handshake with " + where + " failed (" + cause +
               "); if the gateway does not use TLS, use an http:// URL";
    case trouble::silent:
        return "the gateway at " + where +
               " stopped responding; if there is a proxy, check that it does not buffer responses";
    case trouble::cut:
        break;
    }
    return "the connection to " + where + " broke (" + cause + ")";
}

} // namespace

// ---------------------------------------------------------------- one request

/// What the callbacks of libcurl work on. They are C: what is thrown waits here until libcurl has
/// returned.
struct connection::transfer {
    const request& what;
    const take_bytes* take; // Null: the whole body is kept.
    response got{};
    bool is_silent = false;
    std::exception_ptr thrown{};
    steady::time_point moved_at = steady::now();
    curl_off_t moved_bytes = 0;

    static std::size_t on_header(char* text, std::size_t, std::size_t size, void* self) {
        auto& one = *static_cast<transfer*>(self);
        one.add_header({text, size});
        if (one.got.status == 101) {
            one.got.is_whole = false; // The rest of the connection is another protocol.
            return 0;
        }
        const bool is_last = trimmed({text, size}, "\r\n").empty();
        if (!is_last || !one.got.is_success() || !one.what.accept_headers) return size;
        return one.pass_on(one.what.accept_headers, one.got) ? size : 0;
    }

    /// Another number than `size` ends the request.
    static std::size_t on_body(char* bytes, std::size_t, std::size_t size, void* self) {
        return static_cast<transfer*>(self)->add_body({bytes, size}) ? size : size + 1;
    }

    /// Another number than 0 ends the request.
    static int on_progress(void* self, curl_off_t, curl_off_t got, curl_off_t, curl_off_t sent) {
        return static_cast<transfer*>(self)->goes_on(got + sent) ? 0 : 1;
    }

    /// libcurl wants more of an endless body, or the announced body, which is never sent.
    static std::size_t on_upload(char* bytes, std::size_t, std::size_t, void* self) {
        auto& one = *static_cast<transfer*>(self);
        if (one.what.wait_for_blank_line && one.what.wait_for_blank_line()) {
            *bytes = '\n';
            return 1;
        }
        one.got.is_whole = false;
        return CURL_READFUNC_ABORT;
    }

    void add_header(std::string_view line) {
        line = trimmed(line, " \t\r\n");
        if (line.starts_with("HTTP/")) { // Also behind a 100, whose headers do not count.
            const std::string_view code = line.substr(std::min(line.find(' ') + 1, line.size()));
            std::from_chars(code.data(), code.data() + code.size(), got.status);
            got.headers.clear();
            return;
        }
        const std::size_t colon = line.find(':');
        if (colon == std::string_view::npos) return;
        got.headers.emplace_back(
            lower_case(line.substr(0, colon)), trimmed(line.substr(colon + 1))
        );
    }

    bool add_body(std::string_view bytes) {
        if (take == nullptr || !got.is_success()) {
            got.body += bytes;
            if (got.body.size() > what.body_bytes_max) got.is_whole = false;
            return got.body.size() <= what.body_bytes_max;
        }
        return pass_on(*take, bytes);
    }

    /// Returns false if the caller's function ends the request or throws.
    template <class Function, class Part>
    bool pass_on(const Function& receive, const Part& part) {
        try {
            got.is_whole = receive(part);
            return got.is_whole;
        } catch (...) {
            thrown = std::current_exception();
            return false;
        }
    }

    bool goes_on(curl_off_t bytes) {
        const auto now = steady::now();
        if (bytes != moved_bytes) moved_at = now;
        moved_bytes = bytes;
        is_silent = now - moved_at > what.silence_max;
        if (what.is_stopped && what.is_stopped()) got.is_whole = false;
        return got.is_whole && !is_silent;
    }
};

std::string_view response::header(std::string_view name) const noexcept {
    const auto found =
        std::ranges::find(headers, name, &std::pair<std::string, std::string>::first);
    return found == headers.end() ? std::string_view{} : std::string_view{found->second};
}

// ---------------------------------------------------------------- connection

connection::connection(target to) : target_(std::move(to)), curl_(nullptr, &curl_easy_cleanup) {
    begin_libcurl();
    curl_.reset(curl_easy_init());
    if (!curl_) throw std::runtime_error("libcurl could not be initialized");
}

connection::~connection() = default;

/// What does not depend on the request. The connections stay open.
void connection::prepare() {
    CURL* const curl = curl_.get();
    curl_easy_reset(curl);
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
    curl_easy_setopt(curl, CURLOPT_PATH_AS_IS, 1L); // A stream's name may look like "..".
    curl_easy_setopt(curl, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
    // A proxy from the environment cannot reach this machine's own addresses.
    if (target_.bypasses_proxy || !target_.socket.empty() || is_loopback_url(target_.url))
        curl_easy_setopt(curl, CURLOPT_PROXY, "");
    if (target_.socket.starts_with('@')) // One without a file.
        curl_easy_setopt(curl, CURLOPT_ABSTRACT_UNIX_SOCKET, target_.socket.c_str() + 1);
    else if (!target_.socket.empty())
        curl_easy_setopt(curl, CURLOPT_UNIX_SOCKET_PATH, target_.socket.c_str());
    if (target_.is_anyone_trusted) {
        curl_easy_setopt(curl, CURLOPT_SSL_VERIFYPEER, 0L);
        curl_easy_setopt(curl, CURLOPT_SSL_VERIFYHOST, 0L);
    }
    if (!target_.ca_file.empty()) {
        curl_easy_setopt(curl, CURLOPT_CAINFO, target_.ca_file.c_str());
        curl_easy_setopt(curl, CURLOPT_CAPATH, nullptr);
    }
}

response connection::perform(const request& what, const take_bytes* take) {
    CURL* const curl = curl_.get();
    prepare();
    const std::string url = target_.url + what.path;
    curl_easy_setopt(curl, CURLOPT_URL, url.c_str());
    curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, long{what.connect_timeout.count()});
    if (!what.body.empty() || what.method == "POST" || what.method == "PUT") {
        curl_easy_setopt(
            curl, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(what.body.size())
        );
        curl_easy_setopt(curl, CURLOPT_POSTFIELDS, what.body.c_str());
    }
    if (what.may_use_http2) {
        curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_2TLS});
        curl_easy_setopt(curl, CURLOPT_CERTINFO, 1L);
    }
    if (what.requires_http2)
        curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE});
    if (what.method == "HEAD") curl_easy_setopt(curl, CURLOPT_NOBODY, 1L);
    curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, what.method.c_str());
    target_.renew_token();
    const header_list headers = headers_of(what, target_.token);
    curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());

    transfer one{what, take};
    curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, &transfer::on_header);
    curl_easy_setopt(curl, CURLOPT_HEADERDATA, &one);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, &transfer::on_body);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, &one);
    curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
    curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, &transfer::on_progress);
    curl_easy_setopt(curl, CURLOPT_XFERINFODATA, &one);
    if (what.announced_bytes > 0 || what.wait_for_blank_line) {
        const curl_off_t bytes =
            what.wait_for_blank_line ? -1 : static_cast<curl_off_t>(what.announced_bytes);
        curl_easy_setopt(curl, CURLOPT_POSTFIELDS, nullptr);
        curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE, bytes);
        curl_easy_setopt(curl, CURLOPT_READFUNCTION, &transfer::on_upload);
        curl_easy_setopt(curl, CURLOPT_READDATA, &one);
    }
    std::array<char, CURL_ERROR_SIZE> detail{};
    curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, detail.data());
    const CURLcode code = curl_easy_perform(curl);
    curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, nullptr);
    long version = 0;
    curl_easy_getinfo(curl, CURLINFO_HTTP_VERSION, &version);
    one.got.is_http2 = version == CURL_HTTP_VERSION_2_0;
    if (what.may_use_http2) one.got.certificate = certificate_of(curl);

    if (one.thrown) std::rethrow_exception(one.thrown);
    if (code == CURLE_OK || !one.got.is_whole) return std::move(one.got);
    const std::string cause = detail.front() != 0 ? detail.data() : curl_easy_strerror(code);
    long os_error = 0;
    curl_easy_getinfo(curl, CURLINFO_OS_ERRNO, &os_error);
    const trouble why = trouble_of(code, os_error, cause, one.is_silent);
    throw no_answer(why, text_of(why, target_, cause), cause, static_cast<int>(os_error));
}

response connection::send(const request& what) {
    return perform(what, nullptr);
}

response connection::stream(const request& what, const take_bytes& take) {
    return perform(what, &take);
}

} // namespace streamld::http_client
