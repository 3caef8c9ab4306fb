/// The init process of a node, which runs in its own mount, PID and UTS namespaces. When it exits, everything on the
/// node is killed.
///
/// It reads these environment variables:
/// - `NODE`: the node's name.
/// - `PODS` and `ALL_PODS`: the Pod CIDRs of the node and of the whole cluster.
/// - `SERVICES`: the network address of the Service CIDR.
/// - `PKI`, `BINARIES` and `LAB`: directories.
/// - `STATE`: the node's disk, a directory in `LAB`.
/// - `CGROUP`: the lab's cgroup.
/// - `NODES`: the number of nodes.
/// - `ARCHIVES`: the image archives.
///
/// The files `address`, `proxy-mode` and `proxy-settings` (additional lines of configuration) in `STATE` may change
/// while the node runs. The kubelet and kube-proxy read them at startup.
enum NodeScript {
  /// The image of the pause container, which holds a Pod's Linux namespaces.
  static let pauseImage = "docker.io/lab/pause:1"

  static let text = #"""
    set -u
    mkdir -p "$STATE"/{containerd,kubelet,log,cni,tmp,net.d}
    hostname "$NODE"
    # Mount the sysfs of this network namespace, and keep the machine's cgroups.
    mkdir -p "$STATE/tmp/cgroup"
    mount --rbind /sys/fs/cgroup "$STATE/tmp/cgroup"
    mount -t sysfs sysfs /sys
    mount --rbind "$STATE/tmp/cgroup" /sys/fs/cgroup
    umount -l "$STATE/tmp/cgroup"
    # Replaces a directory with a private tmpfs. The lab's directory remains visible.
    make_private() {
      mkdir -p "$STATE/own"
      mount -t tmpfs tmpfs "$STATE/own"
      case $LAB in
      "$1"/*)
        mkdir -p "$STATE/own${LAB#"$1"}"
        mount --bind "$LAB" "$STATE/own${LAB#"$1"}"
        ;;
      esac
      mount --move "$STATE/own" "$1"
    }
    make_private /run
    make_private /var/lib
    mount --make-rshared /
    mkdir -p /run/lock /run/netns /var/lib/{kubelet,cni,containerd}
    mount --bind "$STATE/kubelet" /var/lib/kubelet
    mount --make-rshared /var/lib/kubelet
    mount --bind "$STATE/containerd" /var/lib/containerd
    mount --bind "$STATE/cni" /var/lib/cni
    mount --bind "$STATE/log" /var/log
    # The kubelet and kube-proxy would set these sysctls for the whole machine, so bind-mount files with the expected values.
    fake_sysctl() {
      [ -e "/proc/sys/$1" ] || return 0
      echo "$2" >"$STATE/tmp/$(basename "$1")"
      mount --bind "$STATE/tmp/$(basename "$1")" "/proc/sys/$1"
    }
    fake_sysctl vm/overcommit_memory 1
    fake_sysctl vm/panic_on_oom 0
    fake_sysctl kernel/panic 10
    fake_sysctl kernel/panic_on_oops 1
    fake_sysctl kernel/keys/root_maxkeys 1000000
    fake_sysctl kernel/keys/root_maxbytes 25000000
    fake_sysctl kernel/random/boot_id "$(cat /proc/sys/kernel/random/uuid)"
    # Remove the cgroups of the previous boot, because the kubelet waits three seconds for each of them.
    for group in "/sys/fs/cgroup/$CGROUP/$NODE" /sys/fs/cgroup/*/"$CGROUP/$NODE"; do
      [ ! -d "$group" ] || find "$group" -depth -type d -exec rmdir {} +
    done
    # The CPU weight gives each node as much CPU time as the rest of the machine.
    if [ -e /sys/fs/cgroup/cgroup.controllers ]; then # version 2
      mkdir -p "/sys/fs/cgroup/$CGROUP/$NODE"
      for directory in /sys/fs/cgroup "/sys/fs/cgroup/$CGROUP" "/sys/fs/cgroup/$CGROUP/$NODE"; do
        for controller in $(cat "$directory/cgroup.controllers"); do
          echo "+$controller" >"$directory/cgroup.subtree_control" || true
        done 2>/dev/null
      done
      echo $((100 * NODES)) >"/sys/fs/cgroup/$CGROUP/cpu.weight"
    else
      for tree in /sys/fs/cgroup/*/; do
        [ "$(basename "$tree")" != unified ] || continue
        mkdir -p "$tree$CGROUP/$NODE"
        case $tree in
        */cpu/) echo $((1024 * NODES)) >"$tree$CGROUP/cpu.shares" ;;
        */cpuset/)
          for directory in "$tree$CGROUP" "$tree$CGROUP/$NODE"; do
            cat "$tree/cpuset.cpus" >"$directory/cpuset.cpus"
            cat "$tree/cpuset.mems" >"$directory/cpuset.mems"
          done
          ;;
        esac
      done
    fi
    # A new network namespace has IPv6 even if the node does not.
    tuning=
    if grep -qs 1 /proc/sys/net/ipv6/conf/all/disable_ipv6; then
      tuning='{"type": "tuning", "sysctl": {"net.ipv6.conf.all.disable_ipv6": "1"}},'
    fi
    cat >"$STATE/net.d/10-pods.conflist" <<END
    {"cniVersion": "1.0.0", "name": "pods", "plugins": [
      {"type": "bridge", "bridge": "pods", "isGateway": true, "hairpinMode": true,
       "ipam": {"type": "host-local", "ranges": [$POD_RANGES], "routes": [$POD_ROUTES]}},
      $tuning
      {"type": "portmap", "capabilities": {"portMappings": true}}]}
    END
    # Hosts outside the cluster have no route to Pods, so masquerade Pod traffic, as most network plugins do.
    nft -f - <<END
    table ip lab-pods {
      chain postrouting {
        type nat hook postrouting priority srcnat
        ip saddr $PODS ip daddr != $ALL_PODS oifname "eth0" masquerade
      }
    }
    END
    cat >"$STATE/containerd.toml" <<END
    version = 2
    root = "/var/lib/containerd"
    state = "/run/containerd"
    [grpc]
      address = "/run/containerd/containerd.sock"
    [plugins."io.containerd.internal.v1.opt"]
      path = "/var/lib/containerd/opt"
    [plugins."io.containerd.grpc.v1.cri"]
      sandbox_image = "docker.io/lab/pause:1"
      restrict_oom_score_adj = true
      [plugins."io.containerd.grpc.v1.cri".cni]
        bin_dir = "$BINARIES"
        conf_dir = "$STATE/net.d"
      [plugins."io.containerd.grpc.v1.cri".containerd]
        default_runtime_name = "runc"
        [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
          runtime_type = "io.containerd.runc.v2"
          [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
            BinaryName = "$BINARIES/runc"
    END
    cat >"$STATE/kubelet.yaml" <<END
    apiVersion: kubelet.config.k8s.io/v1beta1
    kind: KubeletConfiguration
    authentication: {anonymous: {enabled: false}, webhook: {enabled: true}, x509: {clientCAFile: $PKI/ca.crt}}
    authorization: {mode: Webhook}
    containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
    cgroupDriver: cgroupfs
    cgroupRoot: /$CGROUP/$NODE
    enforceNodeAllocatable: []
    failSwapOn: false
    failCgroupV1: false
    imageGCHighThresholdPercent: 100
    evictionHard: {memory.available: 100Mi, nodefs.available: 1%, imagefs.available: 1%, nodefs.inodesFree: 1%}
    clusterDNS: [${SERVICES%.*}.10] # No server listens here, but each Pod would get a warning without this setting.
    clusterDomain: cluster.local
    volumePluginDir: /var/lib/kubelet/plugins/volume
    END
    run_kubelet() {
      exec kubelet --config "$STATE/kubelet.yaml" --kubeconfig "$PKI/$NODE.conf" --hostname-override "$NODE" \
        --node-ip "$(cat "$STATE/address")" --v=2
    }
    run_proxy() {
      # If the mode has changed, remove the old rules first, as an administrator would.
      [ ! -e "$STATE/proxy-last" ] || cmp -s "$STATE/proxy-mode" "$STATE/proxy-last" || kube-proxy --cleanup
      cp "$STATE/proxy-mode" "$STATE/proxy-last"
      cat >"$STATE/proxy.yaml" <<END
    apiVersion: kubeproxy.config.k8s.io/v1alpha1
    kind: KubeProxyConfiguration
    mode: $(cat "$STATE/proxy-mode")
    clientConnection: {kubeconfig: $PKI/proxy.conf}
    hostnameOverride: $NODE
    clusterCIDR: $CLUSTER_CIDR
    detectLocalMode: ClusterCIDR
    conntrack: {maxPerCore: 0, min: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s}
    healthzBindAddress: 0.0.0.0:10256
    $(cat "$STATE/proxy-settings" 2>/dev/null)
    END
      exec kube-proxy --config "$STATE/proxy.yaml" --v=2
    }
    # Restarts a process whenever it exits, as systemd would.
    supervise() {
      local name=$1
      shift
      while :; do
        "$@" >>"$STATE/$name.log" 2>&1 &
        wait $!
        echo "$name exited with status $?" >>"$STATE/$name.log"
        sleep 1
      done
    }
    supervise containerd containerd --config "$STATE/containerd.toml" &
    until ctr version >/dev/null 2>&1; do sleep 0.1; done
    if [ ! -e "$STATE/imported" ]; then
      for archive in $ARCHIVES; do ctr -n k8s.io images import "$archive" || exit 1; done
      # Replace the placeholders for large files in the unpacked images. See ImageArchive.
      find "$STATE/containerd" -type l -lname "$LAB/image-files/*" | while read -r link; do
        file=$(readlink "$link") && rm "$link" && ln "$file" "$link" || exit 1
      done || exit 1
      touch "$STATE/imported"
    fi
    supervise kubelet run_kubelet &
    supervise kube-proxy run_proxy &
    wait
    """#
}
