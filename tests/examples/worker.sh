#!/usr/bin/env bash
# Usage: bash worker.sh STREAM CONSUMER
# Exits with status 3 at a gap. Names are not percent-encoded, so use only letters, digits, ".", "_" and "-" in them.
set -euo pipefail
stream=$1 consumer=$2
url=${STREAMLD_URL:-http://127.0.0.1:8080}/streams/$stream
response=$(mktemp)
trap 'rm -f "$response"' EXIT

# Replace this with your own work. It must be safe to run twice for one event.
process() {
  jq -r '"event \(.sequence): order \(.payload.id)"' <<<"$1"
}

# Usage: call FIELD CURL-ARGUMENTS...
# Sends a request, retries temporary failures, and writes the body to the file $response. The gateway's response has
# FIELD, which distinguishes it from a login page.
call() {
  local status
  : >"$response"
  status=$(curl -sS --max-time 45 --retry 10 --retry-all-errors -o "$response" -w '%{http_code} %{redirect_url}' \
    ${STREAMLD_TOKEN:+--oauth2-bearer "$STREAMLD_TOKEN"} "${@:2}")
  case $status in
    200*) jq -en "input | has(\"$1\")" "$response" >/dev/null 2>&1 || { echo "the response is not from a gateway" >&2; exit 1; } ;;
    3*) echo "redirected: HTTP $status" >&2; exit 1 ;;
    409*) echo "gap: $(cat "$response")" >&2; exit 3 ;;
    *) echo "HTTP ${status% }: $(cat "$response")" >&2; exit 1 ;;
  esac
}

# The gateway refuses the offset if the epoch has changed, for example by a restore.
save_offset() {
  call advanced -X PUT -d "{\"offset\":$1,\"epoch\":\"$epoch\"}" "$url/consumers/$consumer"
}

call epoch "$url"
epoch=$(jq -r .epoch "$response")
save_offset 0
cursor=$(jq .offset "$response")
echo "starting after event $cursor"

closed=false
until [ "$closed" = true ]; do
  call events "$url/events?after=$cursor&epoch=$epoch&wait=30"
  cursor=$(jq .next "$response")
  closed=$(jq .closed "$response")
  reason=$(jq -r .reason "$response")
  mapfile -t events < <(jq -c '.events[]' "$response")
  for event in "${events[@]}"; do
    process "$event"
    save_offset "$(jq .sequence <<<"$event")"
  done
done
if [ "$reason" = abandoned ]; then
  echo "$stream was abandoned by its publisher" >&2
  exit 1
fi
