# The root file system of the virtual machine.
FROM debian:trixie-slim AS machine
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends \
        linux-image-cloud-amd64 systemd-sysv dbus udev kmod procps iproute2 apparmor adduser ca-certificates \
        docker.io docker-cli docker-compose curl sqlite3 python3 \
    && echo 'APT::Install-Recommends "false";' >/etc/apt/apt.conf.d/no-recommends
# The packages that the manual installs are only downloaded.
ARG DEPENDS
RUN apt-get satisfy --yes --download-only "nginx, cron, $DEPENDS"
COPY scenario.service /etc/systemd/system/
RUN systemctl enable scenario && systemctl mask apt-daily.timer apt-daily-upgrade.timer && rm /usr/sbin/policy-rc.d

# Stands in for postgres:15, with its variables, its data directory and its stop signal.
FROM debian:bookworm-slim AS postgres
RUN apt-get update && apt-get install --yes --no-install-recommends postgresql-15 \
    && rm -r /var/lib/apt/lists/* /var/cache/apt/* /var/lib/postgresql/15 \
    && install -d -o postgres /var/lib/postgresql/data
ENV PGDATA=/var/lib/postgresql/data PATH=/usr/lib/postgresql/15/bin:/usr/bin
USER postgres
STOPSIGNAL SIGINT
CMD ["bash", "-ec", "if [ ! -f $PGDATA/PG_VERSION ]; then \
        initdb --encoding UTF8 --username $POSTGRES_USER --pwfile <(echo $POSTGRES_PASSWORD); \
        echo host all all all scram-sha-256 >>$PGDATA/pg_hba.conf; \
        echo CREATE DATABASE $POSTGRES_USER | postgres --single postgres; \
    fi; exec postgres -c listen_addresses='*'"]
