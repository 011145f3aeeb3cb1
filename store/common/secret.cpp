#include "store/common/secret.hpp"

#include "store/common/encoding.hpp"

#include <cerrno>
#include <system_error>
#include <unistd.h>

namespace streamld::store {

std::string random_bytes(std::size_t count) {
    std::string bytes(count, '\0');
    if (::getentropy(bytes.data(), bytes.size()) != 0)
        throw std::system_error(errno, std::generic_category(), "cannot generate random numbers");
    return bytes;
}

std::string new_secret() {
    constexpr std::size_t bytes = 32;
    return to_hex(random_bytes(bytes));
}

} // namespace streamld::store
