#include "server/open_addresses.hpp"

#include "net/listener.hpp"

#include <boost/system/system_error.hpp>

#include <stdexcept>
#include <system_error>

namespace streamld::app {

namespace {

[[noreturn]] void throw_not_opened(const net::listen_address& at, const std::string& cause) {
    throw std::runtime_error(
        "cannot listen on " + net::to_string(at) + ": " + cause +
        (at.is_unix() ? "; choose another path with --listen unix:PATH"
                      : "; choose another address or port with --listen")
    );
}

} // namespace

void open_addresses::open(
    const net::listen_address& wanted, const net::socket_file_rights& rights
) {
    net::listen_address at = wanted;
    try {
        if (at.is_unix() && !at.is_inherited)
            at.descriptor = files_.emplace_back(at.path, rights).descriptor();
        else if (!at.is_inherited)
            at.endpoint = net::claim_endpoint(at.endpoint);
    } catch (const std::system_error& fault) {
        throw_not_opened(wanted, fault.code().message());
    } catch (const boost::system::system_error& fault) {
        throw_not_opened(wanted, fault.code().message());
    }
    all_.push_back(at);
}

void open_addresses::close() noexcept {
    for (net::socket_file& each : files_)
        each.close();
}

} // namespace streamld::app
