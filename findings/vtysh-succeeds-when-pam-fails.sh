#!/usr/bin/env bash
# A script runs `vtysh -c COMMAND` as a user whom PAM denies access, with an FRR that was built with PAM, as Debian's is. A container
# image without PAM's modules has the same effect.
#
# Guess: vtysh exits with an error status.
# Seen: the vtysh of FRR 10.3 writes "vtysh_pam: Failed in account validation" to standard error, does not run the command, and exits
# with 0. A caller that checks only the status takes the empty output for FRR's answer.
# shellcheck source=findings/routers.bash
source "$(dirname "$0")/routers.bash"
suite=trixie unpack frr=10.3-3+deb13u1

host frr 192.0.2.2/24
mkdir -p "$root/var/lib/frr" "$root/run/frr"
daemons=zebra frr frr </dev/null

permitted=$(vtysh frr 'show daemons')
printf '%s requisite pam_deny.so\n' auth account >"$root/etc/pam.d/frr"
status=0
denied=$(vtysh frr 'show daemons' 2>"$root/errors") || status=$?
printf 'permitted: "%s"\ndenied: "%s", status %s, standard error: %s\n' "$permitted" "$denied" $status "$(<"$root/errors")"
verdict [ "$permitted" = " zebra" -a -z "$denied" -a $status = 0 -a -s "$root/errors" ]
