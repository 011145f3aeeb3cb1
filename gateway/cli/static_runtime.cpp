#include "cli/static_runtime.hpp"

#include "store/common/system_ca_file.hpp"

#include <cstdlib>
#include <openssl/crypto.h>
#include <unistd.h>

#ifdef __GLIBC__
#include <nss.h>
#endif

namespace streamld::app {

namespace {

/// For other services in nsswitch.conf, glibc would load the host's modules. Those are built for
/// another version of glibc, and crash this process.
void use_built_in_name_services() {
#ifdef __GLIBC__
    ::__nss_configure_lookup("hosts", "files dns");
    for (const char* const database : {"passwd", "group", "services", "protocols"})
        ::__nss_configure_lookup(database, "files");
#endif
}

/// OpenSSL reads these variables. A value that the user has set is kept.
void locate_ca_certificates() {
    const std::string bundle = store::system_ca_file();
    if (::access(bundle.c_str(), R_OK) == 0) ::setenv("SSL_CERT_FILE", bundle.c_str(), 0);
    ::setenv("SSL_CERT_DIR", "/etc/ssl/certs", 0);
}

} // namespace

void prepare_static_runtime() {
    use_built_in_name_services();
    locate_ca_certificates();
    // The host's openssl.cnf may load providers, which are shared libraries too.
    ::OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr);
}

} // namespace streamld::app
