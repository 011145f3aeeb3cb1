#pragma once
// Where the database is: a libpq URI (postgres://user@host/db?sslmode=require) or its other form
// (host=... user=... dbname=...), taken apart by libpq itself, with this program's defaults added
// where the user said nothing. A value, except that copies share first_host().

#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace streamld::store::postgres {

class dsn {
public:
    /// Throws error(errc::foreign) with libpq's reason. Nothing is opened or resolved.
    [[nodiscard]] static dsn parse(const std::string& url);

    /// It begins with a setting's name and `=`; whatever follows may still be wrong.
    [[nodiscard]] static bool is_keyword_list(std::string_view text) noexcept;

    struct setting {
        std::string name;
        std::string value;
    };

    /// What PQconnectStartParams gets, besides resolved addresses: the user's settings (of the URL,
    /// else of the environment, PGHOST and so on), and client_encoding=UTF8,
    /// fallback_application_name, connect_timeout, keepalives and tcp_user_timeout, and
    /// target_session_attrs=read-write where several hosts are named and the user chose none.
    [[nodiscard]] const std::vector<setting>& settings() const noexcept { return settings_; }

    [[nodiscard]] std::string value_of(const std::string& name) const; // Empty: not set.

    /// One entry of the lists in `host`, `hostaddr` and `port`. An empty part is libpq's to choose.
    struct host {
        std::string name; // Of a host or the folder of a Unix socket.
        std::string address;
        std::string port;
    };

    /// In the order of the URL; at least one.
    [[nodiscard]] std::vector<host> hosts() const;

    /// The index of the host to try first: the last known primary. A failed machine that precedes
    /// it in the URL would otherwise delay every new connection. Any thread.
    [[nodiscard]] std::size_t first_host() const noexcept { return *first_host_; }

    /// Updates first_host() if the settings ask for a primary. Otherwise the order of the hosts is
    /// the user's preference, and stays.
    void note_connected(std::size_t host_index) const;

    /// The same place with one setting more, or another value of it.
    [[nodiscard]] dsn with(const std::string& name, const std::string& value) const;

    /// `host:port/database`, for the log; never the password.
    [[nodiscard]] std::string place() const;

private:
    void add_environment();
    void add_defaults();
    void add_default(const std::string& name, const std::string& value);
    void resolve_system_roots();
    void check_ports() const;

    std::vector<setting> settings_;
    std::shared_ptr<std::atomic<std::size_t>> first_host_ =
        std::make_shared<std::atomic<std::size_t>>(0);
};

} // namespace streamld::store::postgres
