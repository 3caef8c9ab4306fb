/// The init process of a node, which runs in its own mount, PID and UTS namespaces. When it exits, everything on the
/// node is killed.
///
/// It reads these environment variables:
/// - `NODE`: the node's name.
/// - `PODS` and `ALL_PODS`: CIDR blocks.
/// - `SERVICES`: the first cluster IP.
/// - `PKI`, `PROGRAMS` and `LAB`: directories.
/// - `STATE`: the node's disk, a directory in `LAB`.
/// - `CGROUP`: the lab's cgroup.
/// - `NODES`: the number of nodes.
/// - `ARCHIVES`: the image archives.
/// - `HEARTBEAT`: additional lines of kubelet configuration.
///
/// The files `address` and `proxy-mode` in `STATE` may change while the node runs. The kubelet and kube-proxy read them
/// at startup.
enum NodeScript {
  /// The image of the container that holds the namespaces of a Pod.
  static let pauseImage = "docker.io/lab/pause:1"

  static let text = #"""
    set -u
    mkdir -p "$STATE"/{containerd,kubelet,log,cni,tmp,net.d}
    hostname "$NODE"
    # /sys of this network, with the machine's cgroups.
    mkdir -p "$STATE/tmp/cgroup"
    mount --rbind /sys/fs/cgroup "$STATE/tmp/cgroup"
    mount -t sysfs sysfs /sys
    mount --rbind "$STATE/tmp/cgroup" /sys/fs/cgroup
    umount -l "$STATE/tmp/cgroup"
    # Gives the node a folder of its own, in which the lab's stays where it is.
    own() {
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
    own /run
    own /var/lib
    mount --make-rshared /
    mkdir -p /run/lock /run/netns /var/lib/{kubelet,cni,containerd}
    mount --bind "$STATE/kubelet" /var/lib/kubelet
    mount --make-rshared /var/lib/kubelet
    mount --bind "$STATE/containerd" /var/lib/containerd
    mount --bind "$STATE/cni" /var/lib/cni
    mount --bind "$STATE/log" /var/log
    # kubelet and kube-proxy set these for the whole machine. They find what they want to see, and the machine keeps its own.
    pretend() {
      [ -e "/proc/sys/$1" ] || return 0
      echo "$2" >"$STATE/tmp/$(basename "$1")"
      mount --bind "$STATE/tmp/$(basename "$1")" "/proc/sys/$1"
    }
    pretend vm/overcommit_memory 1
    pretend vm/panic_on_oom 0
    pretend kernel/panic 10
    pretend kernel/panic_on_oops 1
    pretend kernel/keys/root_maxkeys 1000000
    pretend kernel/keys/root_maxbytes 25000000
    pretend kernel/random/boot_id "$(cat /proc/sys/kernel/random/uuid)"
    # A machine that boots has no groups. kubelet waits three seconds for each that it finds.
    for group in "/sys/fs/cgroup/$CGROUP/$NODE" /sys/fs/cgroup/*/"$CGROUP/$NODE"; do
      [ ! -d "$group" ] || find "$group" -depth -type d -exec rmdir {} +
    done
    if [ -e /sys/fs/cgroup/cgroup.controllers ]; then # version 2
      mkdir -p "/sys/fs/cgroup/$CGROUP/$NODE"
      for folder in /sys/fs/cgroup "/sys/fs/cgroup/$CGROUP" "/sys/fs/cgroup/$CGROUP/$NODE"; do
        for controller in $(cat "$folder/cgroup.controllers"); do
          echo "+$controller" >"$folder/cgroup.subtree_control" || true
        done 2>/dev/null
      done
    else
      for tree in /sys/fs/cgroup/*/; do
        [ "$(basename "$tree")" != unified ] || continue
        mkdir -p "$tree$CGROUP/$NODE"
        case $tree in
        */cpu/) echo $((1024 * NODES)) >"$tree$CGROUP/cpu.shares" ;; # as much as the rest of the machine for each node
        */cpuset/)
          for folder in "$tree$CGROUP" "$tree$CGROUP/$NODE"; do
            cat "$tree/cpuset.cpus" >"$folder/cpuset.cpus"
            cat "$tree/cpuset.mems" >"$folder/cpuset.mems"
          done
          ;;
        esac
      done
    fi
    cat >"$STATE/net.d/10-pods.conflist" <<END
    {"cniVersion": "1.0.0", "name": "pods", "plugins": [
      {"type": "bridge", "bridge": "pods", "isGateway": true, "hairpinMode": true,
       "ipam": {"type": "host-local", "ranges": [$POD_RANGES], "routes": [$POD_ROUTES]}},
      {"type": "portmap", "capabilities": {"portMappings": true}}]}
    END
    # Hosts beside the cluster have no way to Pods: they see the node, as with most networks for Pods.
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
        bin_dir = "$PROGRAMS"
        conf_dir = "$STATE/net.d"
      [plugins."io.containerd.grpc.v1.cri".containerd]
        default_runtime_name = "runc"
        [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
          runtime_type = "io.containerd.runc.v2"
          [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
            BinaryName = "$PROGRAMS/runc"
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
    clusterDNS: [${SERVICES%.*}.10] # nobody there; without it each Pod has a warning
    clusterDomain: cluster.local
    volumePluginDir: /var/lib/kubelet/plugins/volume
    $HEARTBEAT
    END
    run_kubelet() {
      exec kubelet --config "$STATE/kubelet.yaml" --kubeconfig "$PKI/$NODE.conf" --hostname-override "$NODE" \
        --node-ip "$(cat "$STATE/address")" --v=2
    }
    run_proxy() {
      # As an administrator who changes the mode: the old rules go first.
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
    metricsBindAddress: 127.0.0.1:10249
    END
      exec kube-proxy --config "$STATE/proxy.yaml" --v=2
    }
    # Starts a program again that ends, as systemd would.
    keep() {
      local name=$1
      shift
      while :; do
        "$@" >>"$STATE/$name.log" 2>&1 &
        wait $!
        echo "$name exited with status $?" >>"$STATE/$name.log"
        sleep 1
      done
    }
    keep containerd containerd --config "$STATE/containerd.toml" &
    until ctr version >/dev/null 2>&1; do sleep 0.1; done
    if [ ! -e "$STATE/imported" ]; then
      for archive in $ARCHIVES; do ctr -n k8s.io images import "$archive" || exit 1; done
      # Replace the placeholders for large files in the unpacked images. See ProgramArchive.
      find "$STATE/containerd" -type l -lname "$LAB/image-files/*" | while read -r link; do
        file=$(readlink "$link") && rm "$link" && ln "$file" "$link" || exit 1
      done || exit 1
      touch "$STATE/imported"
    fi
    keep kubelet run_kubelet &
    keep kube-proxy run_proxy &
    wait
    """#
}
