#pragma once
// Finds the certificate authorities that this machine trusts. Any thread.

#include <cstdlib>
#include <string>
#include <unistd.h>

namespace streamld::store {

/// The file that SSL_CERT_FILE names, or else the distribution's bundle. It may not exist.
[[nodiscard]] inline std::string system_ca_file() {
    if (const char* const chosen = std::getenv("SSL_CERT_FILE"); chosen != nullptr && *chosen != 0)
        return chosen;
    // In order: Debian, Ubuntu and Arch; Fedora and RHEL (two paths); openSUSE; Alpine.
    for (const char* const bundle :
         {"/etc/ssl/certs/ca-certificates.crt",
          "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
          "/etc/pki/tls/certs/ca-bundle.crt",
          "/etc/ssl/ca-bundle.pem",
          "/etc/ssl/cert.pem"})
        if (::access(bundle, R_OK) == 0) return bundle;
    return "/etc/ssl/certs/ca-certificates.crt";
}

} // namespace streamld::store
