# Overrides compose.yml to require tokens, and to serve other machines on port 443. It can be combined with
# compose.postgres.yml. See "Serve other machines" in docs/operations/containers.md.

services:
  gateway:
    # Docker gives the proxy an address in one of the private networks. Other machines cannot reach the gateway directly.
    command: >
      serve --listen 0.0.0.0:8080 --tokens /etc/streamld/tokens --public-url ${PUBLIC_URL:?set it to the URL that clients use}
      --trusted-proxy 10.0.0.0/8 --trusted-proxy 172.16.0.0/12 --trusted-proxy 192.168.0.0/16
    volumes:
      # Mount the directory. If you mount only the file, the container does not see that an editor has replaced it.
      - ./secrets/gateway:/etc/streamld:ro

  proxy:
    ports:
      - "443:8443"
