#pragma once

// The static executable contains Debian's glibc and OpenSSL, but runs on any distribution. This
// file keeps those libraries from depending on the layout and the plugins of the host.

namespace streamld::app {

/// Must be called before any thread starts, and before any name lookup or use of OpenSSL.
void prepare_static_runtime();

} // namespace streamld::app
