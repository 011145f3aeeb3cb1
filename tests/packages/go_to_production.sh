#!/usr/bin/env bash
# Follows docs/operations/production.md and docs/guides/status-page.md on a machine of its own (another_machine.sh), with
# the real nginx and cron. The pages' blocks are files in production/ beside this script. Each line of the output is a
# fact for the test to check.
set -euo pipefail
cd "$(dirname "$0")"

cp systemctl /usr/bin/systemctl
mkdir -p /run/systemd/system
rm -f /usr/sbin/policy-rc.d /var/lib/man-db/auto-update
export DEBIAN_FRONTEND=noninteractive
ip link set lo up
echo '127.0.0.1 events.example' >>/etc/hosts

# The substitute for systemctl knows only streamld.
systemctl() { if [[ $2 == nginx ]]; then restart_nginx; else command systemctl "$@"; fi; }
restart_nginx() {
    nginx -s stop 2>/dev/null || true
    while [[ -s /run/nginx.pid ]]; do sleep 0.1; done
    nginx
}
# The machine has no network, but it has the other packages in some version.
apt-get() { command apt-get --no-upgrade "$@"; }
export -f systemctl restart_nginx apt-get

run() { for block in "$@"; do (cd old && bash -euo pipefail "../production/$block" <<<y >&2); done; }
visit() { curl -sS --cacert /etc/ssl/streamld/fullchain.pem "${@:2}" "https://events.example$1"; }
status() { visit "$@" -o /dev/null -w '%{http_code}\n'; }
title() { curl -fsSL --cacert /etc/ssl/streamld/fullchain.pem "$@" | grep -oP '(?<=<title>)[^<]*'; }
token() { cut -d' ' -f1 "/etc/streamld/$1.token"; }
from_page() { visit "$@" -H 'Origin: https://app.example' -o /dev/null -w '%{http_code} %header{access-control-allow-origin}\n'; }
base64url() { basenc --base64url --wrap 0 | tr -d =; }
sign_token() {
    local signed
    signed=$(printf '{"alg":"HS256"}' | base64url).$(printf '{"sub":"%s","exp":%d}' "$1" $((EPOCHSECONDS + 300)) | base64url)
    echo "$signed.$(printf %s "$signed" | openssl dgst -sha256 -binary -hmac "$(</etc/streamld/jwt.key)" | base64url)"
}

run install certificate nginx
echo "a visitor before the gateway is configured: $(status /streams)"
run configure login
echo "front page before the status page: $(title https://events.example/)"
echo "the application publishes: $(status /streams/orders.north/events --oauth2-bearer "$(token app)" --json 1)"
for user in north south; do
    echo "$user reads orders.north: $(from_page /streams/orders.north/events --oauth2-bearer "$(sign_token $user)")"
done
cp production/check /etc/streamld/check.sh
run access schedule site
cron
until [[ $(visit '/streams/status.checks/events?after=0&wait=30') == *'"website"'* ]]; do ((SECONDS < 240)); done
for url in events.example https://events.example/dashboard 'events.example --resolve events.example:80:[::1] --resolve events.example:443:[::1]'; do
    # shellcheck disable=SC2086
    echo "title: $(title $url)"
done
mkdir -p /var/www/html/.well-known/acme-challenge
echo proof >/var/www/html/.well-known/acme-challenge/token
echo "certbot: $(curl -sS http://events.example/.well-known/acme-challenge/token)"
rm /etc/cron.d/streamld
run retire
echo "retired: $(visit '/streams/status.checks/events?last=1' | grep -o '"deleted":true')"
echo "visitor publishes: $(status /streams/status.checks/events --json 1)"
echo "visitor reads another stream: $(status /streams/orders.north/events)"
echo "metrics for a user: $(status /metrics --oauth2-bearer "$(sign_token north)")"
echo "metrics for a visitor: $(status /metrics)"
echo "metrics for the operator: $(status /metrics --oauth2-bearer "$(token admin)")"
echo "rule: $(visit /streams/status.checks/retention | grep -o '"age":[0-9]*')"

publish() { visit /streams/status.notes/events -f -o /dev/null --oauth2-bearer "$(token checks)" --json "$1"; }
notes() { visit '/streams/status.notes/events?format=payload' -H 'Accept: application/x-ndjson' | paste -sd' '; }
publish '"before the backup"'
run backup
publish '"after the backup"'
run restore
publish '"after the restore"'
echo "notes: $(notes)"
run doctor

# The server is lost, and root copies the two directories back.
systemctl stop streamld
rm /var/lib/streamld/*
chown -R root:root /etc/streamld /var/backups/streamld
echo "restore from a directory of root: $(run restore 2>&1 | grep -o 'Permission denied')"
run adopt restore
echo "notes on a new server: $(notes)"

systemctl stop streamld
echo "SSE while stopped: $(from_page /streams/status.checks/events -H 'Accept: text/event-stream')"
echo "publish while stopped: $(status /streams/status.checks/events -H 'Accept: text/event-stream' --json 1)"
