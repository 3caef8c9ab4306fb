import Foundation

extension Router {
  /// A minimal configuration with both families, and a policy that accepts all routes.
  var configuration: String {
    switch implementation {
    case .bird: birdConfiguration
    case .frr: frrConfiguration
    case .gobgp: gobgpConfiguration
    case .openbgpd: openbgpdConfiguration
    case .exabgp: exabgpConfiguration
    }
  }

  private var neighbor: String { neighborAddress ?? "" }
  private var isOverIPv6: Bool { neighbor.contains(":") }

  private func line(_ text: String, if condition: Bool) -> String { condition ? text : "" }

  private var birdConfiguration: String {
    """
    router id 10.99.0.2;
    protocol device { scan time 1; }
    protocol direct { ipv4; ipv6; }
    protocol kernel { ipv4 { export all; }; }
    protocol kernel { ipv6 { export all; }; }
    protocol bgp node {
      local \(address) as \(asNumber);
      neighbor \(neighbor) as \(peerAS);
      hold time \(holdTime); connect retry time 1; connect delay time 1; error wait time 1, 5;
      \(line("password \"\(password ?? "")\";", if: password != nil))
      \(line("ttl security on;", if: hasTTLSecurity))
      \(line("multihop 3;", if: isMultihop))
      ipv4 { import all; export none; };
      ipv6 { import all; export none; };
    }
    """
  }

  private var frrConfiguration: String {
    let neighbor = neighborAddress ?? "r0 interface"
    let name = neighborAddress ?? "r0"
    return """
      router bgp \(asNumber)
       no bgp ebgp-requires-policy
       no bgp default ipv4-unicast
       bgp router-id 10.99.0.2
       neighbor \(neighbor) remote-as \(peerAS)
       neighbor \(name) timers 3 \(holdTime)
       neighbor \(name) timers connect 1
       \(line("neighbor \(name) password \(password ?? "")", if: password != nil))
       \(line("neighbor \(name) ttl-security hops 1", if: hasTTLSecurity))
       \(line("neighbor \(name) ebgp-multihop 3", if: isMultihop))
       \(line("neighbor \(name) update-source \(address)", if: isMultihop))
       address-family ipv4 unicast
        neighbor \(name) activate
       exit-address-family
       address-family ipv6 unicast
        neighbor \(name) activate
       exit-address-family
      """
  }

  private var gobgpConfiguration: String {
    """
    [global.config]
      as = \(asNumber)
      router-id = "10.99.0.2"
      port = 179
    [[neighbors]]
      [neighbors.config]
        neighbor-address = "\(neighbor)"
        peer-as = \(peerAS)
        \(line("auth-password = \"\(password ?? "")\"", if: password != nil))
      [neighbors.timers.config]
        hold-time = \(holdTime)
        keepalive-interval = 3
        connect-retry = 5
      \(line("[neighbors.ttl-security.config]\nenabled = true\nttl-min = 255", if: hasTTLSecurity))
      \(line("[neighbors.ebgp-multihop.config]\nenabled = true\nmultihop-ttl = 3", if: isMultihop))
      [[neighbors.afi-safis]]
        [neighbors.afi-safis.config]
          afi-safi-name = "ipv4-unicast"
      [[neighbors.afi-safis]]
        [neighbors.afi-safis.config]
          afi-safi-name = "ipv6-unicast"
    """
  }

  private var openbgpdConfiguration: String {
    """
    AS \(asNumber)
    router-id 10.99.0.2
    socket "\(directory.path)/socket"
    neighbor \(neighbor) {
      remote-as \(peerAS)
      local-address \(address)
      holdtime \(holdTime)
      announce IPv4 unicast
      announce IPv6 unicast
      \(line("tcp md5sig password \"\(password ?? "")\"", if: password != nil))
      \(line("ttl-security yes", if: hasTTLSecurity))
      \(line("multihop 3", if: isMultihop))
    }
    allow from any

    """
  }

  private var exabgpConfiguration: String {
    """
    process watch {
      run /usr/bin/python3 \(directory.path)/watch.py \(directory.path)/updates;
      encoder json;
    }
    neighbor \(neighbor) {
      router-id 10.99.0.2;
      local-address \(address);
      local-as \(asNumber);
      peer-as \(peerAS);
      hold-time \(holdTime);
      passive true;
      \(line("md5-password \"\(password ?? "")\";", if: password != nil))
      \(line("incoming-ttl 255;", if: hasTTLSecurity))
      family { ipv4 unicast; ipv6 unicast; }
      api { processes [ watch ]; receive { parsed; update; } }
    }
    """
  }
}
