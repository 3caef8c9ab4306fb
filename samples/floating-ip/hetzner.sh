#!/bin/sh
# Assigns a Hetzner Cloud floating IP to another server. Requires curl, jq, Python 3, and an API token in HCLOUD_TOKEN.
set -eu

# api PATH [CURL_OPTION...]
api() {
  path=$1
  shift
  curl -fsS -H "Authorization: Bearer $HCLOUD_TOKEN" "$@" "${HCLOUD_ENDPOINT:-https://api.hetzner.cloud/v1}/$path"
}

fail() {
  echo "cannot move $ADDRESS to $NODE: $1" >&2
  exit 1
}

# The API lists an IPv6 floating IP as its /64 block.
ip=$(python3 -c 'import ipaddress, sys; a = sys.argv[1]; print(ipaddress.ip_network(a + "/64", False) if ":" in a else a)' "$ADDRESS")
id='' page=1
while [ -z "$id" ]; do
  [ "$page" != null ] || fail "the project has no floating IP $ip"
  list=$(api "floating_ips?per_page=50&page=$page")
  id=$(printf %s "$list" | jq -r --arg ip "$ip" '.floating_ips[] | select(.ip == $ip) | .id')
  page=$(printf %s "$list" | jq .meta.pagination.next_page)
done

# Only Hetzner's cloud controller manager sets this provider ID. Without it, the server must have the name of the node.
case $PROVIDER_ID in
  hcloud://*) server=${PROVIDER_ID#hcloud://} ;;
  *)
    list=$(api servers -G --data-urlencode "name=$NODE")
    server=$(printf %s "$list" | jq -e '.servers[0].id') || fail "the project has no server with that name"
    ;;
esac

# The assignment is an action, which can fail after the response.
action=$(api "floating_ips/$id/actions/assign" -H "Content-Type: application/json" -d "{\"server\": $server}")
field() { printf %s "$action" | jq -r ".action.$1"; }
while [ "$(field status)" = running ]; do
  sleep 0.5
  action=$(api "actions/$(field id)")
done
[ "$(field status)" = success ] || fail "$(field error.message)"
