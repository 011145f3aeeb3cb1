#pragma once
// A gateway for one command, for the store that its --store names: this program once more, on
// loopback, with a token that only this user can read. So each command does the same to a store as
// to a gateway, and other gateways may serve the store meanwhile. One thread.

#include <string>
#include <sys/types.h>

namespace streamld::app {

/// Only a command that writes renews the epochs of a restored store. One that reads is served a
/// SQLite file in an older format from a migrated temporary copy.
enum class store_use { reading, following, writing };

class private_gateway {
public:
    /// Returns when it serves. Throws std::runtime_error; why a store cannot be used, the gateway
    /// says itself on standard error.
    private_gateway(const std::string& store, store_use use);
    private_gateway(const private_gateway&) = delete;
    private_gateway& operator=(const private_gateway&) = delete;
    ~private_gateway();

    [[nodiscard]] const std::string& url() const noexcept { return url_; }

    /// Its first word is the token.
    [[nodiscard]] std::string token_file() const { return folder_ + "/tokens"; }

private:
    void start(const std::string& store, store_use use);
    void end() noexcept;

    std::string folder_; // For the token and the copy.
    std::string url_;
    pid_t process_ = -1;
    int output_ = -1; // What it prints, for which there must be a reader.
};

} // namespace streamld::app
