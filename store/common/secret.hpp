#pragma once
// What nobody can guess. Pure; throws std::system_error where this machine has no random numbers.

#include <cstddef>
#include <string>

namespace streamld::store {

/// At most 256.
[[nodiscard]] std::string random_bytes(std::size_t count);

/// 256 random bits in hex.
[[nodiscard]] std::string new_secret();

} // namespace streamld::store
