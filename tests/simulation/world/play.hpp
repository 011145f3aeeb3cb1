#pragma once
// A store, a gateway and its clients, in which nothing moves but by a plan's steps. Single thread.

#include "simulation/trace.hpp"

namespace streamld::simulation {

/// Takes the steps, lets all come to rest, and shuts the gateway down. Returns only if every
/// invariant has held.
void play(const plan& whole, trace& seen);

} // namespace streamld::simulation
