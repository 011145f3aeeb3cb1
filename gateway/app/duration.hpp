#pragma once
// Provides parse_duration() to the commands.

#include "base/units.hpp"
