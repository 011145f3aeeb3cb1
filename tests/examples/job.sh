#!/usr/bin/env bash
# Usage: bash job.sh STREAM COMMAND...
# Runs the command, publishes each line of its output to the stream, and exits with the command's status.
# If JOB_BOARD names a stream, also publishes the job's state there, with STREAM as the key.
# Reads STREAMLD_URL and STREAMLD_TOKEN. Requires bash, curl and GNU coreutils.
#
# The output is recorded in a temporary file and published from there, so the command never depends on the gateway. The
# script sends short requests, because curl does not notice that a long one has failed while it waits for input.
retry_seconds=300 # How long to keep trying after the command has ended.
lease_seconds=40  # How long the gateway waits for this script before it abandons the log and reports a failure.

[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"

warn() { echo "job.sh: $*" >&2; }
is_running() { kill -0 "$1" 2>/dev/null; }
log_bytes() { wc -c <"$job_dir/log"; }
log_after() { tail -c "+$(($1 + 1))" "$job_dir/log"; }
random_id() { od -An -N16 -tx1 /dev/urandom | tr -d ' '; }
printable() { printf %.500s "$1" | tr -cd '[:print:]'; }
is_refusal() { [[ $1 == *'"type":"/problems/'*'(HTTP 4'??')' && $1 != *'(HTTP 408)' && $1 != *'(HTTP 42'[159]')' ]]; }

percent_encode() {
  local LC_ALL=C i byte
  for ((i = 0; i < ${#1}; i++)); do
    byte=${1:i:1}
    if [[ $byte == [a-zA-Z0-9._-] ]]; then printf %s "$byte"; else printf %%%02X "'$byte"; fi
  done
}

# request PATH OPTION...: prints the response or curl's error, and then the status. The token is not in the arguments,
# which other users can see.
request() {
  local base=${STREAMLD_URL:-http://127.0.0.1:8080}
  curl -q -sS --http1.1 --connect-timeout 5 --speed-time 10 -w ' (HTTP %{http_code})' \
    -H @<(printf %s "${STREAMLD_TOKEN:+Authorization: Bearer $STREAMLD_TOKEN}") \
    "${@:2}" "${base%/}/streams/$1" 2>&1
}

put_lease() { request "$job_stream/lease?ttl=$1" -X PUT -d '' --max-time 5; }

# Renews the lease until the script writes "closed" to standard input, or exits in any other way, even by SIGKILL. In
# the latter case, the gateway closes the stream as abandoned.
hold_lease() {
  local pause closed
  while true; do
    case $(put_lease "$lease_seconds") in
      *'(HTTP 204)' | *'"type":"/problems/'*'(HTTP 40'[13]')') pause=$((lease_seconds / 4)) ;;
      *) pause=1 ;;
    esac
    read -rt "$pause" closed
    (($? > 128)) || break
  done
  rm -rf "$job_dir"
  [[ $closed ]] || put_lease 1
}

# Prints the size of the next complete lines after this offset: up to 250 kB of them, or a single longer one.
next_lines_bytes() {
  local lines
  lines=$(log_after "$1" | head -c 250000 | wc -l)
  ((lines > 0)) || lines=$(log_after "$1" | head -n 1 | wc -l)
  log_after "$1" | head -n "$lines" | wc -c
}

# Publishes the log in parts, and closes the stream when the log is complete. The idempotency key of a part contains its
# offset, so the gateway skips the lines that an earlier attempt has stored.
upload() {
  local run size bytes response is_complete=false start=0 previous_start=0 sent=0
  run=$(random_id)
  while true; do
    $is_complete || SECONDS=0 # This is the time without progress since the command ended.
    [[ -e $job_dir/complete ]] && is_complete=true
    size=$(log_bytes) || return 1 # The file is removed when the script exits.
    bytes=0
    ((sent < size)) && bytes=$(next_lines_bytes "$sent")
    $is_complete && ((bytes == 0)) && bytes=$((size - sent)) # The last line has no line break.

    if ((bytes > 0)); then
      response=$(log_after "$start" | head -c "$((sent + bytes - start))" |
        request "$job_stream/events?each=line" -H 'Content-Type: text/plain' \
          -H "Idempotency-Key: $run-$start" --data-binary @-)
    elif $is_complete; then
      response=$(request "$job_stream/events?close=true" -d '')
    else
      sleep 0.25
      continue
    fi

    # Only the gateway's own responses count. Any other response, such as a login page, is a temporary failure.
    case $response in
      '{"stream":'*'"reason":"abandoned"'*) break ;;
      '{"stream":'*'"closed":true'*'(HTTP 200)') return 0 ;;
      '{"stream":'*'"count":'*'(HTTP 201)')
        previous_start=$start sent=$((sent + bytes)) start=$sent SECONDS=0
        $is_complete || ((bytes > 100000)) || sleep 0.25
        continue
        ;;
    esac
    if is_refusal "$response" && [[ $response != *'"/problems/invalid-request"'* ]]; then
      # The gateway refuses a body whose first line looks binary, so try to extend the previous part instead.
      [[ $response == *'"/problems/invalid-payload"'*'"stored":{"count":0}'* ]] || break
      ((start > previous_start)) || break
      start=$previous_start
      continue
    fi
    $is_complete && ((SECONDS >= retry_seconds)) && break
    sleep 1
  done
  printable "$response" >"$job_dir/failure"
  return 1
}

# Publishes "running" until the exit status arrives on standard input, and then the result. A request that has timed out
# can still be stored, so each state is retried until it is confirmed. A late "running" then cannot follow the result.
report_state() {
  local pause state=failed status=
  publish_state() {
    local id response
    id=$(random_id) pause=$((lease_seconds / 4)) SECONDS=0
    while true; do
      response=$(request "$job_board/events?key=$job_stream$2" -H 'Content-Type: application/json' \
        -H "Idempotency-Key: $id" -d "$1" --max-time 5)
      [[ $response == '{"stream":'*'"sequence":'*'(HTTP 201)' ]] && return 0
      [[ $status ]] || read -rt 0 || SECONDS=0
      if is_refusal "$response" || ((SECONDS >= retry_seconds)) || ! is_running $$; then break; fi
      pause=1 # If an earlier attempt was stored, the retry does not postpone the expiry.
      sleep 1
    done
    warn "the state is not published: $(printable "$response")"
    return 1
  }
  [[ $job_board ]] || return
  until [[ $status ]]; do
    publish_state '{"state":"running"}' "&ttl=$lease_seconds&on-expiry=$(percent_encode '{"state":"failed"}')" || return
    read -rt "$pause" status
    (($? != 1)) || return # The script was killed.
  done
  ((status == 0)) && state=passed
  publish_state "{\"state\":\"$state\",\"status\":$status}"
}

# Waits until the command's output is recorded. A background process can keep the pipe open forever, so after two
# seconds the recording stops as soon as the pipe is empty, or more than it can hold has been recorded.
finish_recording() {
  local tick bytes_max=$(($(log_bytes) + 4000000))
  for ((tick = 0; tick < 40; tick++)); do is_running "$job_tee" && sleep 0.05; done
  while is_running "$job_recorder" && read -rt 0 -u "$job_reader" && (($(log_bytes) <= bytes_max)); do sleep 0.05; done
  if is_running "$job_recorder" && kill -KILL %cat; then
    warn "the log omits any later output of the command's background processes"
    wait "$job_recorder" 2>/dev/null || true
  else
    wait "$job_recorder"
  fi
}

if (($# < 2)); then
  warn "usage: job.sh STREAM COMMAND..."
  exit 2
fi
# The variables have a prefix so that they do not replace any in the command's environment.
if ! { tee -p </dev/null && job_dir=$(mktemp -d) && mkfifo "$job_dir"/{output,copy,control,status} &&
  : >"$job_dir/log"; }; then
  warn "the log is incomplete: cannot record the output"
  rm -rf "${job_dir:-}"
  exec -- "${@:2}"
fi
trap 'rm -rf "$job_dir"' EXIT
job_stream=$(percent_encode "$1")
job_board=$(percent_encode "${JOB_BOARD:-}")

# The helpers ignore these signals, so that they record what the command prints while it shuts down.
trap '' INT TERM HUP
cat <"$job_dir/copy" >"$job_dir/log" &
job_recorder=$!
tee -p "$job_dir/copy" /dev/null <"$job_dir/output" &
job_tee=$!
upload &>/dev/null &
job_uploader=$!
report_state <"$job_dir/status" >/dev/null &
job_reporter=$!
set -m # In its own process group, this helper survives a SIGKILL to the script's group.
hold_lease <"$job_dir/control" &>/dev/null &
set +m
# shellcheck disable=SC2094 # This is a pipe.
exec {job_control}>"$job_dir/control" {job_writer}>"$job_dir/output" {job_reader}<"$job_dir/output"
exec {job_status}<>"$job_dir/status" # Also open for reading, so that a write cannot raise SIGPIPE.

trap 'kill -INT "$job_command"' INT
trap 'kill -TERM "$job_command"' TERM
trap 'kill -HUP "$job_command"' HUP
{
  # By default, a background command has no standard input, and ignores INT and QUIT.
  (trap - INT QUIT && exec -- "${@:2}" {job_control}>&- {job_status}>&- {job_writer}>&- {job_reader}<&-) \
    <&0 >&"$job_writer" 2>&1 &
  job_command=$!
  exec {job_writer}>&-
  # This loop polls, because bash can lose the command's status if a signal interrupts "wait".
  while is_running "$job_command"; do sleep 0.2; done
  trap : INT TERM HUP
  wait "$job_command"
  status=$?
} 2>/dev/null # Bash would report a command that was killed.
echo "$status" >&"$job_status"

if ! finish_recording || ! touch "$job_dir/complete"; then
  warn "the log is incomplete: cannot record the output"
elif wait "$job_uploader"; then
  echo closed >&"$job_control"
elif [[ -e $job_dir/failure ]]; then
  warn "the log is incomplete: $(<"$job_dir/failure"); check STREAMLD_URL, STREAMLD_TOKEN, and that the stream is new"
else
  warn "the log is incomplete: the upload was interrupted"
  exit "$status"
fi
wait "$job_reporter"
exit "$status"
