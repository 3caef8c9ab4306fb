# Values for the manifest-based Spectro Cloud Palette pack, which defines one
# layer 2 pool.
manifests:
  metallb:
    images:
      controller: ""
      speaker: ""
    namespace: "metallb-system"
    avoidBuggyIps: true
    addresses:
    - 192.168.250.48-192.168.250.55
