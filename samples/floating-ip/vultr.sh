#!/bin/sh
# Attaches a Vultr reserved IP to another instance. The pool must contain the
# reserved IPs. Requires curl, jq, and an API key in VULTR_API_KEY.
set -eu
api=https://api.vultr.com/v2/reserved-ips
call() { curl -fsS -H "Authorization: Bearer $VULTR_API_KEY" -H "Content-Type: application/json" "$@"; }
id=$(call "$api?per_page=500" | jq -er --arg ip "$ADDRESS" '.reserved_ips[] | select(.subnet == $ip) | .id')
call -X POST "$api/$id/detach" >/dev/null || true
call -d "{\"instance_id\": \"${PROVIDER_ID#vultr://}\"}" "$api/$id/attach" >/dev/null
