# One gateway with a SQLite store, and nginx in front of it. Run it from the repository root:
#
#     docker compose -f docker/compose.yml up --build
#
# The proxy listens on http://localhost:8080 and https://localhost:8443. See docs/operations/containers.md.
#
# Compose reads these variables from the environment, or from docker/.env:
#
#     PROXY                  The proxy to run: nginx (default), haproxy or caddy.
#     PUBLIC_URL             The gateway's --public-url (default: https://localhost:8443).
#     STREAMLD_ALLOW_ORIGIN  The gateway's --allow-origin (default: none).
#     POSTGRES_PASSWORD      The database password for compose.postgres.yml (default: change-me).
#
# To pass other options to the gateway, add them to its "command". compose.public.yml replaces that command.
# Docker's default seccomp profile blocks io_uring, so the gateway uses ordinary system calls.

name: streamld

# The gateway and the proxy communicate over a network. Sharing one network namespace would let the gateway listen on
# loopback only, but restarting the container that owns the namespace would disconnect the other container.
services:
  gateway:
    build:
      context: ..
      dockerfile: docker/Dockerfile
      target: gateway
    # With --insecure-open, every client that can reach the gateway has full access. Here, these are the proxy and any
    # services that you add (at http://gateway:8080). To serve other machines, add compose.public.yml.
    command: serve --listen 0.0.0.0:8080 --insecure-open --public-url ${PUBLIC_URL:-https://localhost:8443}
    environment:
      STREAMLD_ALLOW_ORIGIN: ${STREAMLD_ALLOW_ORIGIN:-}
    volumes:
      - events:/data
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    # The gateway waits up to 10 s for its clients (--drain). By default, Docker would kill it after 10 s.
    stop_grace_period: 20s
    restart: unless-stopped

  proxy:
    build:
      context: ..
      dockerfile: docker/Dockerfile
      target: ${PROXY:-nginx}
    # Reachable only from this machine. A port without an address is open to the network and bypasses most firewalls.
    ports:
      - "127.0.0.1:8080:8080"
      - "127.0.0.1:8443:8443"
    volumes:
      # Put certificate.pem and certificate.pem.key here. Otherwise, the proxy creates a self-signed certificate.
      - tls:/etc/streamld/tls
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    depends_on:
      gateway:
        condition: service_healthy
    restart: unless-stopped

volumes:
  events:
  tls:
