#!/usr/bin/env bash
# require_tokens.sh FUNCTION: installs the packages beside this script on a machine of its own (another_machine.sh).
# `token` and `require-tokens` are the manual's commands. Each line of the output is a fact for the test to check.
set -euo pipefail
shopt -s inherit_errexit
cd "$(dirname "$0")"

cp systemctl /usr/bin/systemctl
mkdir -p /run/systemd/system
rm -f /usr/sbin/policy-rc.d /var/lib/man-db/auto-update
ip link set lo up

config=/etc/streamld/streamld.conf
status() { curl -sS -o /dev/null -w '%{http_code}' "$@" http://127.0.0.1:8080/streams; }
process() { systemctl show --value --property MainPID streamld; }

# Runs dpkg, and accepts the maintainer's version of each conffile. Prints what the package said, whether it replaced a
# running gateway, and the status of a request without a token.
outcome() {
    local said before
    before=$(process)
    said=$(dpkg --force-confnew "$@" 2>&1 | tee /run/said)
    [[ $said != *'first word of /etc/streamld/admin.token'* ]] || printf 'token, '
    [[ $said != *'stays open'* ]] || printf 'open, '
    [[ $said != *Warning:*'no token is required'*'systemctl restart streamld'* ]] || printf 'warning, '
    [[ $before == 0 || $before == "$(process)" ]] || printf 'restarted, '
    status
}

install_anew() {
    local command token
    # The configuration fails after it has created the tokens.
    dpkg --unpack old/*.deb >&2
    mkdir $config.new $config.new/null
    dpkg --configure streamld >&2 && exit 1
    rm -r $config.new
    echo "after an interrupted installation: $(outcome --configure streamld)"
    sed -n 's/.*run as root: //p' /run/said | grep streamld | bash -e >&2
    bash -e token >&2
    (cd /etc/streamld && stat --format '%n %U:%G %a' admin.token streamld.conf tokens)
    for command in streams "doctor http://127.0.0.1:8080"; do
        # shellcheck disable=SC2086
        echo "${command% *} advises: $(runuser -u nobody -- streamld $command 2>&1 | tr -s ' \n' ' ' | grep -o -- '--token-file /[a-z/.]*token')"
    done

    mkdir /etc/systemd/system/streamld.service.d
    printf '[Service]\nEnvironment=STREAMLD_TOKENS=/etc/streamld/tokens\n' >/etc/systemd/system/streamld.service.d/tokens.conf
    sed -i 's|^tokens = .*|public-url = https://events.example|' $config
    systemctl restart streamld
    echo "upgrade with the tokens in a drop-in: $(STREAMLD_HEARTBEAT=wrong outcome --install new/*.deb)"
    rm -r /etc/systemd/system/streamld.service.d

    token=$(cut -d' ' -f1 /etc/streamld/admin.token)
    dpkg --purge streamld >&2
    echo "after a purge: $(outcome --install new/*.deb)"
    echo "the purged token: $(status --oauth2-bearer "$token")"
}

upgrade_open_service() {
    dpkg --install earlier.deb >&2
    cp $config /run/earlier.conf
    chmod 664 /var/lib/streamld/streamld.db
    echo "upgrade: $(outcome --install old/*.deb)"
    echo "next upgrade: $(outcome --install new/*.deb)"
    dpkg --remove streamld >&2
    echo "removed and installed again: $(outcome --install old/*.deb)"
    cmp $config /run/earlier.conf
    echo "the config file is unchanged, and the store has mode $(stat --format %a /var/lib/streamld/streamld.db)"

    echo 'public-url = https://events.example' >>$config
    echo "refused settings: $(outcome --install new/*.deb)"
    bash -e require-tokens
    bash -e token >&2
    echo "with tokens: $(status)"

    dpkg --purge streamld >&2
    [[ ! -e /etc/streamld ]]
}

"$1"
