# Values for the Helm-based Spectro Cloud Palette pack. "configuration" defines
# MetalLB resources by name, and "metallb" holds values for the upstream chart.
charts:
  metallb-full:
    configuration:
      ipaddresspools:
        first-pool:
          spec:
            addresses:
            - 192.168.10.0/24
            avoidBuggyIPs: true
            autoAssign: true

      l2advertisements:
        default:
          spec:
            ipAddressPools:
            - first-pool

      bgpadvertisements: {}
      bgppeers: {}
      communities: {}
      bfdprofiles: {}
    metallb:
      speaker:
        frr:
          enabled: true
