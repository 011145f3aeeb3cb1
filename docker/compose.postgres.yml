# Overrides compose.yml to run two gateways that share a Postgres database. Run it from the repository root:
#
#     docker compose -f docker/compose.yml -f docker/compose.postgres.yml up --build
#
# For more gateways, add --scale gateway=4. The proxy discovers them through DNS.

services:
  gateway:
    environment:
      STREAMLD_STORE: postgres://streamld@postgres/streamld
      PGPASSWORD: ${POSTGRES_PASSWORD:-change-me}
    deploy:
      replicas: 2
    depends_on:
      postgres:
        condition: service_healthy

  postgres:
    image: postgres:15
    environment:
      POSTGRES_USER: streamld
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:-change-me}
    volumes:
      - postgres:/var/lib/postgresql/data
    healthcheck:
      # Check over TCP, because Postgres already accepts connections on its Unix socket while it initializes.
      test: ["CMD", "pg_isready", "--host=127.0.0.1", "--username=streamld"]
      interval: 10s
      start_period: 60s
    # Postgres writes a checkpoint when it shuts down, which can take a while.
    stop_grace_period: 60s
    restart: unless-stopped

volumes:
  postgres:
