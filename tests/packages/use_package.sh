#!/usr/bin/env bash
# What an operator does with the packages in old/ and new/, which lie beside this script, on a machine of their own
# (another_machine.sh). `install`, `upgrade` and `go-back` are the manual's commands. Prints the events that are there at
# the end.
set -euo pipefail
cd "$(dirname "$0")"

# A machine with systemd, where services may start, and without the manual pages of others, which would be read anew.
cp systemctl /usr/bin/systemctl
mkdir -p /run/systemd/system
rm -f /usr/sbin/policy-rc.d /var/lib/man-db/auto-update
export DEBIAN_FRONTEND=noninteractive
ip link set lo up

# Runs commands of the manual in the folder with that package, and agrees when asked.
run() { (cd "$2" && bash -euo pipefail "../$1" <<<y >&2); }

request() { curl -fsS --oauth2-bearer "$token" "$@"; }
publish() { request -o /dev/null --json "$1" http://127.0.0.1:8080/streams/orders/events; }

run install old
token=$(cut -d' ' -f1 /etc/streamld/admin.token)
publish '"installed"'
# Somebody else of the group.
setpriv --reuid nobody --regid streamld --clear-groups sqlite3 -cmd '.timeout 5000' /var/lib/streamld/streamld.db \
    "INSERT INTO streamld_publish(stream, payload) VALUES ('orders', '\"by SQL\"')"
systemctl restart streamld
publish '"restarted"'

echo '# ours' >>/etc/streamld/streamld.conf
run upgrade new
[[ $(dpkg-query -W -f '${Version}' streamld) == 1.1 ]]
grep -qx '# ours' /etc/streamld/streamld.conf
publish '"upgraded"'

run go-back old
[[ $(dpkg-query -W -f '${Version}' streamld) == 1.0 ]]
publish '"gone back"'

dpkg --remove streamld >&2
systemctl is-active streamld && exit 1
run install new
publish '"installed again"'
request 'http://127.0.0.1:8080/streams/orders/events?after=0'

dpkg --purge streamld >&2
[[ ! -e /etc/streamld && -s /var/lib/streamld/streamld.db ]]
