#!/bin/sh
# Assigns a Hetzner Cloud floating IP to another server. The pool must contain the
# floating IPs. Requires curl, jq, and an API token in HCLOUD_TOKEN.
set -eu
api=https://api.hetzner.cloud/v1/floating_ips
id=$(curl -fsS -H "Authorization: Bearer $HCLOUD_TOKEN" "$api?per_page=50" |
  jq -er --arg ip "$ADDRESS" '.floating_ips[] | select(.ip == $ip) | .id')
curl -fsS -H "Authorization: Bearer $HCLOUD_TOKEN" -H "Content-Type: application/json" \
  -d "{\"server\": ${PROVIDER_ID#hcloud://}}" "$api/$id/actions/assign" >/dev/null
