#!/usr/bin/env bash
# Runs a test in its own session, without the caller's proxy, settings of streamld, or start-up files of sqlite3,
# curl and psql. streamld_test() in register.cmake puts this script before every test's command.
#
#   clean_environment.sh PROGRAM [ARGUMENT...]

# Only npm keeps the proxy, because one test installs the client's build tools.
for pair in proxy:http_proxy https_proxy:https_proxy noproxy:no_proxy; do
    setting=npm_config_${pair%:*} lower=${pair#*:}
    upper=${lower^^}
    value=${!setting:-${!lower:-${!upper:-}}}
    [[ -z $value ]] || export "$setting=$value"
done

for name in $(compgen -e); do
    case $name in
    # The tests' own variables. The name of a new one must begin with STREAMLD_TEST_.
    STREAMLD_TEST_* | STREAMLD_BIN | STREAMLD_SANITIZE | STREAMLD_SIMULATION | STREAMLD_REQUIRE_TOOLS) ;;
    STREAMLD_CASE | STREAMLD_SEED | STREAMLD_SEEDS | STREAMLD_SLOW | STREAMLD_ROUNDS | STREAMLD_CROWD | STREAMLD_FULL_SIZE) ;;
    STREAMLD_CONFORMANCE | STREAMLD_DURABLE_URL | STREAMLD_KILL_ROUNDS | STREAMLD_LIMITS_CONNECTIONS) ;;
    STREAMLD_MIRROR_SECONDS | STREAMLD_READERS | STREAMLD_SLOW_READER_EVENTS | npm_config_*) ;;
    STREAMLD_* | *_[Pp][Rr][Oo][Xx][Yy] | NO_COLOR | NOTIFY_SOCKET | JOURNAL_STREAM | INVOCATION_ID) unset "$name" ;;
    # The caller's own server may need libpq's variables.
    PG[A-Z]*) [[ -n ${STREAMLD_TEST_POSTGRES:-} ]] || unset "$name" ;;
    esac
done

# sqlite3 has no variable for its start-up file, so bin/ has a wrapper. It also has an empty .curlrc.
bin=$(dirname "${BASH_SOURCE[0]}")/bin
export PATH=$bin:$PATH CURL_HOME=$bin PSQLRC=/dev/null

# Linux can divide the processors among sessions first (autogroup), and every Postgres backend starts a session. In one
# shared session, all tests together would get no more time than a single backend.
env --default-signal=INT,QUIT setsid "$@" <&0 &
trap 'kill -- -$!' HUP INT TERM
wait $!
