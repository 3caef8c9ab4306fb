package import NetworkAddresses

/// A named nftables set. Its elements expire automatically.
package struct NetfilterSet: Hashable, Sendable {
  /// A field of a key. In a concatenated key, each field is padded to a multiple of 4 bytes.
  package enum KeyField: Hashable, Sendable {
    case ipv4Address, ipv6Address
    case transportProtocol
    case port

    package static func address(_ family: AddressFamily) -> Self {
      family == .ipv4 ? .ipv4Address : .ipv6Address
    }

    /// The field's length in bytes, without padding.
    var length: UInt32 {
      switch self {
      case .ipv4Address: 4
      case .ipv6Address: 16
      case .transportProtocol: 1
      case .port: 2
      }
    }

    var paddedLength: UInt32 { (length + 3) & ~3 }

    /// The nftables data type (`enum datatypes`). The kernel ignores it, but `nft list` uses it.
    var dataType: UInt32 {
      switch self {
      case .ipv4Address: 7
      case .ipv6Address: 8
      case .transportProtocol: 12
      case .port: 13
      }
    }
  }

  package var name: String
  package var keyFields: [KeyField]
  /// The lifetime of each element in the set, or nil if they do not expire.
  package var timeout: Duration?
  /// Whether each element specifies a range for every field of a concatenated key. Requires Linux 5.6.
  package var hasIntervals: Bool
  /// Whether each element has a verdict, for ``NetfilterExpression/dispatch(map:)``.
  package var isVerdictMap: Bool
  /// The fields of each element's value, if the set is a map with concatenated values.
  package var valueFields: [KeyField]

  package init(
    name: String, keyFields: [KeyField], timeout: Duration? = nil, hasIntervals: Bool = false,
    isVerdictMap: Bool = false, valueFields: [KeyField] = []
  ) {
    self.valueFields = valueFields
    self.isVerdictMap = isVerdictMap
    self.name = name
    self.keyFields = keyFields
    self.timeout = timeout
    self.hasIntervals = hasIntervals
  }
}

extension [NetfilterSet.KeyField] {
  var dataType: UInt32 { reduce(0) { $0 << 6 | $1.dataType } }
  var length: UInt32 { count == 1 ? self[0].length : reduce(0) { $0 + $1.paddedLength } }
}

/// An element of an nftables set. Its key is in network byte order, with each field padded to a multiple of 4 bytes.
package struct NetfilterElement: Hashable, Sendable {
  package var key: [UInt8]
  /// The inclusive upper bound if the element is a range, or nil for a single key.
  package var keyEnd: [UInt8]?
  /// The element's verdict if the set is a verdict map.
  package var verdict: NetfilterExpression.Verdict?
  /// The element's value if the set has ``NetfilterSet/valueFields``. It is encoded like a key.
  package var value: [UInt8]?

  package init(
    _ key: [UInt8], through keyEnd: [UInt8]? = nil, verdict: NetfilterExpression.Verdict? = nil,
    value: [UInt8]? = nil
  ) {
    self.value = value
    self.verdict = verdict
    self.key = key
    self.keyEnd = keyEnd
  }
}

/// An nftables chain: a named list of rules.
package struct NetfilterChain: Hashable, Sendable {
  /// The netfilter hook of a base chain. Chains without a hook are reachable only by jumps.
  package struct Hook: Hashable, Sendable {
    /// A `route` chain repeats the route lookup of an outgoing packet if it changes the packet's mark.
    package enum Kind: String, Hashable, Sendable { case filter, nat, route }

    /// The point in the packet path at which the chain runs (`enum nf_inet_hooks`).
    package enum Point: UInt32, Hashable, Sendable {
      /// Incoming packets, before the routing decision.
      case prerouting = 0
      /// Packets that are routed to another host or to a Pod.
      case forward = 2
      /// Packets sent by local processes.
      case output = 3
      /// All packets that are about to leave an interface.
      case postrouting = 4
    }

    package var kind: Kind
    package var point: Point
    /// The priority; lower values run first. Connection tracking runs at -200 and destination NAT at -100.
    package var priority: Int32

    package init(_ kind: Kind, _ point: Point, priority: Int32) {
      self.kind = kind
      self.point = point
      self.priority = priority
    }
  }

  package var name: String
  package var hook: Hook?

  package init(name: String, hook: Hook? = nil) {
    self.name = name
    self.hook = hook
  }
}

/// The address family of an nftables table (`enum nfproto`). It determines which packets the table processes.
package enum NetfilterFamily: UInt8, Hashable, Sendable {
  /// IPv4 and IPv6.
  case inet = 1
  case ip = 2
  case ip6 = 10

  package init(_ family: AddressFamily) { self = family == .ipv4 ? .ip : .ip6 }
}
