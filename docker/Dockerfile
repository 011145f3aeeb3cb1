# Container images for streamld. compose.yml builds them for you, or run these commands from the repository root:
#
#     docker build -f docker/Dockerfile -t streamld .       # The gateway.
#     docker build -f docker/Dockerfile --target test .     # Builds streamld and runs tests.
#     docker build -f docker/Dockerfile --target nginx .    # A proxy: nginx, haproxy or caddy.

# ---------------------------------------------------------------- build

# ./dev installs GCC, CMake and Node.js with micromamba, because Debian's are too old.
FROM docker.io/mambaorg/micromamba:2 AS micromamba

FROM debian:bookworm-slim AS source
COPY --from=micromamba /bin/micromamba /usr/local/bin/
WORKDIR /src
# The build dependencies change less often than the sources, so they have their own layer.
COPY dev ./
COPY web/package.json web/package-lock.json web/
COPY web/client/package.json web/client/
COPY web/dashboard/package.json web/dashboard/
RUN ./dev setup --build
# Only a change to these files compiles the gateway again.
COPY CHANGELOG.md CMakeLists.txt CMakePresets.json LICENSE ./
COPY store store/
COPY gateway gateway/
COPY web web/

FROM source AS build
RUN ./dev static && mv build/static-*/image /image && chown 10001:10001 /image/data

# ---------------------------------------------------------------- test

# Runs the tests that need neither a browser nor a database server. ./dev test --all also runs tests that do.
FROM source AS test
COPY . .
RUN ./dev test '^(unit|contract)[.]' -- --exclude-regex postgres

# ---------------------------------------------------------------- the proxies

# These stages use Debian's packages instead of the official images, because the tests use those packages.

FROM debian:bookworm-slim AS nginx
RUN apt-get update \
    && apt-get install --yes --no-install-recommends nginx-light openssl \
    && rm -rf /var/lib/apt/lists/* \
    && ln -sf /dev/stdout /var/log/nginx/access.log \
    && rm -r /var/lib/nginx && ln -s /tmp /var/lib/nginx \
    && install -d -o www-data /etc/streamld/tls
COPY docker/nginx.conf docker/certificate /etc/streamld/
COPY docker/nginx.container.conf /etc/streamld/nginx.d/
RUN sed -i 's|/run/streamld-nginx.pid|/tmp/nginx.pid|' /etc/streamld/nginx.conf
USER www-data
EXPOSE 8080 8443
# nginx does not read resolv.conf, so pass it the first name server, which resolves the other containers.
CMD ["sh", "-c", "/etc/streamld/certificate \
    && sed -n '/^nameserver /{s//resolver /;s/$/ valid=5s ipv6=off;/p;q}' /etc/resolv.conf > /tmp/resolver.conf \
    && exec nginx -c /etc/streamld/nginx.conf -g 'daemon off;'"]

FROM debian:bookworm-slim AS haproxy
RUN apt-get update \
    && apt-get install --yes --no-install-recommends haproxy openssl \
    && rm -rf /var/lib/apt/lists/* \
    && install -d -o www-data /etc/streamld/tls
COPY docker/haproxy.cfg docker/certificate /etc/streamld/
ENV LISTEN=0.0.0.0 GATEWAYS=gateway:8080
USER www-data
EXPOSE 8080 8443
# -W starts a master process. Without one, HAProxy ignores SIGTERM when it runs as process 1.
CMD ["sh", "-c", "/etc/streamld/certificate && exec haproxy -W -db -f /etc/streamld/haproxy.cfg"]

FROM debian:bookworm-slim AS caddy
RUN apt-get update \
    && apt-get install --yes --no-install-recommends caddy \
    && rm -rf /var/lib/apt/lists/* \
    && install -d -o www-data /etc/streamld/tls
COPY docker/Caddyfile /etc/streamld/
# Caddy creates its own certificates and stores them in XDG_DATA_HOME.
ENV LISTEN=0.0.0.0 GATEWAYS=gateway:8080 XDG_DATA_HOME=/etc/streamld/tls XDG_CONFIG_HOME=/tmp
USER www-data
EXPOSE 8080 8443
CMD ["caddy", "run", "--config", "/etc/streamld/Caddyfile"]

# ---------------------------------------------------------------- the gateway

# The image contains the static executable, CA certificates and one user. It has no shell.
# gateway/package/release/make_image.py gives the image of a release the same settings.
FROM scratch AS gateway
COPY --from=build /image /
ENV PATH=/usr/bin
# The store is /data/streamld.db. The gateway writes nowhere else.
WORKDIR /data
VOLUME /data
USER 10001:10001
EXPOSE 8080
HEALTHCHECK --interval=10s --timeout=5s --start-period=30s CMD ["streamld", "health"]
ENTRYPOINT ["streamld"]
# By default, the gateway listens on loopback only. compose.yml shows how to make it reachable.
CMD ["serve"]
