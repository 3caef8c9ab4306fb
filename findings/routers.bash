#!/usr/bin/env bash
# Runs the findings about routers, one after the other. They source it for what they share: Debian's routers are unpacked in memory and
# run in network namespaces on one link; all of it is gone when a script ends, and the routers and packages of the machine are not
# touched. Needs root and Debian or Ubuntu.
set -euo pipefail
if [ "${BASH_SOURCE[0]}" = "$0" ]; then
  exec "$(dirname "$0")/all" routers.bash
fi
if [ -z "${FINDING_IS_PRIVATE:-}" ]; then
  [ "$(id -u)" -eq 0 ] || { echo "$0: makes network namespaces, so run it as root" >&2; exit 1; }
  FINDING_IS_PRIVATE=1 exec unshare --mount --propagation private -- bash "$0" "$@"
fi

root=$(mktemp -d)
mount -t tmpfs finding "$root"
names=()
clean_up() {
  for name in "${names[@]}"; do
    ip netns pids "$name" | xargs -r kill -KILL
    ip netns delete "$name"
  done
  umount --lazy "$root"
  rmdir "$root"
}
trap clean_up EXIT

# unpack PACKAGE=VERSION…: from Debian 12, or from the release that $suite names, with what they need.
unpack() {
  local apt=$root/apt package
  mkdir -p "$root"/{dev,proc,etc/{frr,bird,pam.d},run,tmp,var/tmp,usr/{bin,sbin,lib,lib64}} "$apt"/{lists,archives}/partial
  for link in bin sbin lib lib64; do ln -s "usr/$link" "$root/$link"; done
  ln -s ../run "$root/var/run"
  : > "$apt/status"
  apt-get indextargets --format "deb \$(SITE) ${suite:-bookworm} main" 'Created-By: Packages' 'Label: Debian' | sed -n 1p > "$apt/list"
  local options=(-qq -o Dir::State="$apt" -o Dir::State::status="$apt/status" -o Dir::Cache="$apt" -o Dir::Etc::sourcelist="$apt/list"
    -o Dir::Etc::sourceparts=- -o APT::Install-Recommends=0 -o APT::Sandbox::User=root)
  echo "unpacking $*"
  apt-get "${options[@]}" update
  apt-get "${options[@]}" -y --download-only install "$@"
  for package in "$apt"/archives/*.deb; do dpkg -x "$package" "$root"; done
  rm -r "$apt"
  # FRR runs as its own user, and asks PAM who may use vtysh.
  printf '%s:x:0:0::/:/bin/sh\n' root frr bird > "$root/etc/passwd"
  printf '%s:x:0:\n' root frr frrvty bird > "$root/etc/group"
  printf '%s sufficient pam_permit.so\n' auth account > "$root/etc/pam.d/other"
  cp "$root/etc/pam.d/other" "$root/etc/pam.d/frr"
  mount --rbind /dev "$root/dev"
  mount -t proc proc "$root/proc"
}

# host NAME ADDRESS…: a namespace on the common link.
host() {
  local name=finding-$$-$1 address
  if [ ${#names[@]} -eq 0 ]; then
    names+=("finding-$$-link")
    ip netns add "finding-$$-link"
    ip -n "finding-$$-link" link add lan type bridge forward_delay 0
    ip -n "finding-$$-link" link set lan up
  fi
  names+=("$name")
  ip netns add "$name"
  ip -n "$name" link set lo up
  ip -n "$name" link add eth0 type veth peer name "$1" netns "finding-$$-link"
  ip -n "finding-$$-link" link set "$1" master lan up
  for address in "${@:2}"; do ip -n "$name" address add "$address" dev eth0; done
  ip -n "$name" link set eth0 up
}

# on NAME COMMAND…: runs a command of the packages on a host.
on() { ip netns exec "finding-$$-$1" unshare --mount env PATH=/usr/sbin:/usr/bin:/sbin:/bin chroot "$root" "${@:2}"; }

# frr NAME, bird NAME: start a router; its configuration is read from standard input. $daemons selects FRR's daemons.
frr() {
  cat > "$root/etc/frr/$1.conf"
  mkdir -p "$root/run/$1" "$root/var/tmp/frr"
  : > "$root/etc/frr/vtysh.conf"
  : > "$root/etc/frr/empty.conf"
  local daemon config
  for daemon in ${daemons:-zebra bfdd bgpd}; do
    config=empty
    [ $daemon = bgpd ] && config=$1
    # shellcheck disable=SC2046 # The last option is two words or none.
    on "$1" "/usr/lib/frr/$daemon" -d -A 127.0.0.1 -f "/etc/frr/$config.conf" -i "/run/$1/$daemon.pid" \
      --vty_socket "/run/$1" -z "/run/$1/zserv.api" \
      $([ $daemon = bfdd ] && echo "--bfdctl /run/$1/bfdd.sock") 2> >(grep -v 'MPLS support' >&2)
  done
}
vtysh() { on "$1" vtysh --vty_socket "/run/$1" -c "$2"; }
bird() {
  cat > "$root/etc/bird/$1.conf"
  on "$1" bird -c "/etc/bird/$1.conf" -s "/run/$1.ctl" -P "/run/$1.pid"
}
birdc() { on "$1" birdc -s "/run/$1.ctl" "${@:2}" | tail -n +2; }

# wait_for SECONDS COMMAND…: until it succeeds.
wait_for() {
  local end=$((SECONDS + $1))
  until "${@:2}" >/dev/null 2>&1; do
    [ $SECONDS -lt $end ] || return 1
    sleep 0.2
  done
}

# verdict COMMAND…: whether the finding still holds.
verdict() {
  if "$@"; then echo "as described"; else echo "this has changed" >&2; exit 1; fi
}
