#!/usr/bin/env bash
# Follows docs/operations/production.md on a machine of its own (another_machine.sh), with the real nginx and cron. The
# page's blocks are files in production/ beside this script. Each line of the output is a fact for the test to check.
set -euo pipefail
cd "$(dirname "$0")"

cp systemctl /usr/bin/systemctl
mkdir -p /run/systemd/system
rm -f /usr/sbin/policy-rc.d /var/lib/man-db/auto-update
export DEBIAN_FRONTEND=noninteractive
ip link set lo up
echo '127.0.0.1 status.example' >>/etc/hosts

# The substitute for systemctl knows only streamld.
systemctl() { if [[ $2 == nginx ]]; then nginx; else command systemctl "$@"; fi; }
# The machine has no network, but it has the other packages in some version.
apt-get() { command apt-get --no-upgrade "$@"; }
export -f systemctl apt-get

run() { for block in "$@"; do (cd old && bash -euo pipefail "../production/$block" <<<y >&2); done; }
visit() { curl -sS --path-as-is --cacert /etc/ssl/streamld/fullchain.pem "${@:2}" "https://status.example$1"; }
status() { visit "$@" -o /dev/null -w '%{http_code}\n'; }
token() { cut -d' ' -f1 "/etc/streamld/$1.token"; }

run install tokens
streamld token make --subscribe 'status.*' | tee /etc/streamld/user.token >>/etc/streamld/tokens
run configure certificate nginx checks schedule
cron
until [[ $(visit '/streams/status.checks/events?after=0&wait=30') == *'"website"'* ]]; do ((SECONDS < 240)); done
echo "page: $(status /examples/status.html)"
echo "visitor publishes: $(status /streams/status.checks/events --json 1)"
echo "visitor reads another stream: $(status /streams/orders/events)"
for path in /metrics //metrics /%6detrics /a/../metrics; do
    echo "$path for a user: $(status "$path" --oauth2-bearer "$(token user)")"
done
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
echo "SSE while stopped: $(status /streams/status.checks/events -H 'Accept: text/event-stream')"
echo "publish while stopped: $(status /streams/status.checks/events -H 'Accept: text/event-stream' --json 1)"
