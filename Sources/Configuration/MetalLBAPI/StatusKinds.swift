package import KubernetesAPI

/// The labels of status objects.
package enum StatusLabel {
  package static let node = "metallb.io/node"
  package static let serviceName = "metallb.io/service-name"
  package static let serviceNamespace = "metallb.io/service-namespace"
  package static let componentType = "metallb.io/component-type"
  package static let nodeName = "metallb.io/node-name"

  /// Returns a Node name as a label value, which is limited to 63 characters. A longer name is truncated and a hash is
  /// appended.
  package static func value(ofNode name: String) -> String {
    guard name.utf8.count > 63 else { return name }
    return "\(name.prefix(46))-\(String(name.utf8.stableHash, radix: 16))"
  }
}

/// `metallb.io/v1beta1 ServiceL2Status`: written by the speaker that announces a Service.
package struct ServiceL2Status: KubernetesResource {
  package static let resource = ResourceKind(
    group: metalLBGroup, version: "v1beta1", kind: "ServiceL2Status", plural: "servicel2statuses")

  package var metadata: ObjectMeta
  package var status: Status?

  package struct Status: Codable, Sendable, Hashable {
    package var node: String?
    package var serviceName: String?
    package var serviceNamespace: String?
    /// The interfaces on which the Service is announced. Absent if all interfaces are used.
    package var interfaces: [Interface]?
    package var extensions: Extensions?

    package init(
      node: String, serviceName: String, serviceNamespace: String, interfaces: [Interface]? = nil,
      extensions: Extensions? = nil
    ) {
      self.node = node
      self.serviceName = serviceName
      self.serviceNamespace = serviceNamespace
      self.interfaces = interfaces
      self.extensions = extensions
    }
  }

  /// Fields that upstream does not have.
  package struct Extensions: Codable, Sendable, Hashable {
    /// The addresses that another host on the link also uses.
    package var conflicts: [Conflict]?
    /// The node that previously announced the Service, if any.
    package var previous: PreviousOwner?
    /// The addresses that the node owns. Set only with `placement: Balanced` or for a Service with several addresses.
    /// If absent, the node owns all of the Service's addresses.
    package var addresses: [OwnedAddress]?
    /// False if the node still owns the addresses but is not currently announcing them.
    package var announced: Bool?

    package init(
      conflicts: [Conflict]? = nil, previous: PreviousOwner? = nil,
      addresses: [OwnedAddress]? = nil,
      announced: Bool? = nil
    ) {
      self.conflicts = conflicts
      self.previous = previous
      self.addresses = addresses
      self.announced = announced
    }
  }

  package struct OwnedAddress: Codable, Sendable, Hashable {
    package var address: String
    /// Increases each time the address changes owner. If two nodes claim the address, the one with the higher term owns
    /// it.
    package var term: Int64

    package init(address: String, term: Int64) {
      self.address = address
      self.term = term
    }
  }

  package struct PreviousOwner: Codable, Sendable, Hashable {
    package var node: String
    /// The time at which this node took over, in whole seconds.
    package var moveTime: Timestamp
    /// The raw value of a ``MoveCause``.
    package var cause: String
    /// An upper bound on how long the Service had no owner, measured from when the previous owner was last seen alive.
    /// The value is a duration in Go's format.
    package var maxDowntime: String?

    package init(node: String, at: Timestamp, cause: MoveCause, gapMilliseconds: Int64? = nil) {
      self.node = node
      self.moveTime = at
      self.cause = cause.rawValue
      maxDowntime = gapMilliseconds.map { Duration.milliseconds($0).goDurationString }
    }
  }

  package struct Conflict: Codable, Sendable, Hashable {
    package var address: String
    /// The MAC address of the conflicting host.
    package var macAddress: String
    /// The interface on which the conflicting host was detected.
    package var interface: String?
    /// Whether this node still announces the address. False if the conflict was detected before the first announcement.
    package var announced: Bool

    package init(address: String, macAddress: String, interface: String?, announced: Bool) {
      self.address = address
      self.macAddress = macAddress
      self.interface = interface
      self.announced = announced
    }
  }

  package struct Interface: Codable, Sendable, Hashable {
    package var name: String?

    package init(name: String) { self.name = name }
  }

  package init(metadata: ObjectMeta, status: Status? = nil) {
    self.metadata = metadata
    self.status = status
  }
}

/// `metallb.io/v1beta1 ServiceBGPStatus`: written by every speaker that announces a Service over BGP.
package struct ServiceBGPStatus: KubernetesResource {
  package static let resource = ResourceKind(
    group: metalLBGroup, version: "v1beta1", kind: "ServiceBGPStatus", plural: "servicebgpstatuses")

  package var metadata: ObjectMeta
  package var status: Status?

  package struct Status: Codable, Sendable, Hashable {
    package var node: String?
    package var serviceName: String?
    package var serviceNamespace: String?
    /// Names of the BGPPeers, sorted.
    package var peers: [String]?

    package init(node: String, serviceName: String, serviceNamespace: String, peers: [String]) {
      self.node = node
      self.serviceName = serviceName
      self.serviceNamespace = serviceNamespace
      self.peers = peers
    }
  }

  package init(metadata: ObjectMeta, status: Status? = nil) {
    self.metadata = metadata
    self.status = status
  }
}

/// `metallb.io/v1beta1 ConfigurationState`: whether one component accepts the configuration.
package struct ConfigurationState: KubernetesResource {
  package static let resource = ResourceKind(
    group: metalLBGroup, version: "v1beta1", kind: "ConfigurationState",
    plural: "configurationstates")

  package var metadata: ObjectMeta
  package var status: Status?

  package struct Status: Codable, Sendable, Hashable {
    package var result: ValidationResult?
    /// The messages of the failing conditions, one per line.
    package var errorSummary: String?
    package var conditions: [Condition]?
    /// The errors and warnings of the conditions as data. Read them through `ConfigurationState.problems`.
    package var problems: [Problem]?
    package var extensions: Extensions?

    package init(
      result: ValidationResult? = nil, errorSummary: String? = nil, conditions: [Condition]? = nil
    ) {
      self.result = result
      self.errorSummary = errorSummary
      self.conditions = conditions
    }
  }

  /// Fields that upstream does not have.
  package struct Extensions: Codable, Sendable, Hashable {
    /// The quarantined addresses, which are not assigned to any Service. Set only on the controller's object.
    package var quarantined: [Quarantine]?
    /// Up to ten Services whose status another client keeps overwriting. Set only on the controller's object.
    package var contestedServices: [ContestedService]?
    /// The names of the nodes that the speaker considers dead. Set only on a speaker's object.
    package var deadNodes: [String]?
    /// Set only on a speaker's object.
    package var failover: FailoverReport?
    /// The IP addresses that are configured on the speaker's node. Absent until the speaker has reported them.
    package var nodeAddresses: [String]?
    /// The IPv4 subnets of the interfaces on which the speaker can announce, in CIDR notation.
    package var nodeSubnets: [String]?

    package init(quarantined: [Quarantine]? = nil, deadNodes: [String]? = nil) {
      self.quarantined = quarantined
      self.deadNodes = deadNodes
    }
  }

  /// An address that another host on the link uses.
  package struct Quarantine: Codable, Sendable, Hashable {
    package var address: String
    /// The MAC address of the conflicting host.
    package var macAddress: String
    /// The end of the quarantine, in whole seconds.
    package var expirationTime: Timestamp

    package init(address: String, macAddress: String, until: Timestamp) {
      self.address = address
      self.macAddress = macAddress
      self.expirationTime = until
    }
  }

  package init(metadata: ObjectMeta, status: Status? = nil) {
    self.metadata = metadata
    self.status = status
  }
}

extension ConfigurationState {
  /// Whether a component considers the configuration valid.
  package struct ValidationResult: OpenEnum {
    package static let valid: Self = "Valid"
    package static let invalid: Self = "Invalid"

    package let rawValue: String
    package init(rawValue: String) { self.rawValue = rawValue }
  }
}
