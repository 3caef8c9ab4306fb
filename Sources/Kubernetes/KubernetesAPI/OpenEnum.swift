/// The type of an API field whose value is one of a fixed set of strings.
///
/// Unlike a Swift enum, an open enum also decodes and encodes unknown values, which a later version of the API may
/// add. A conforming type declares static constants for the values that this project uses.
package protocol OpenEnum: RawRepresentable<String>, Codable, Hashable, Sendable,
  ExpressibleByStringLiteral, CustomStringConvertible
{
  init(rawValue: String)
}

extension OpenEnum {
  package init(stringLiteral value: String) { self.init(rawValue: value) }

  package var description: String { rawValue }
}

/// The `status` of a condition.
package struct ConditionStatus: OpenEnum {
  package static let `true`: Self = "True"
  package static let `false`: Self = "False"
  package static let unknown: Self = "Unknown"

  package let rawValue: String
  package init(rawValue: String) { self.rawValue = rawValue }
  package init(_ isTrue: Bool) { self = isTrue ? .true : .false }
}

/// The `spec.type` of a Service.
package struct ServiceType: OpenEnum {
  package static let clusterIP: Self = "ClusterIP"
  package static let loadBalancer: Self = "LoadBalancer"
  package static let externalName: Self = "ExternalName"

  package let rawValue: String
  package init(rawValue: String) { self.rawValue = rawValue }
}

/// The `spec.externalTrafficPolicy` of a Service.
package struct TrafficPolicy: OpenEnum {
  package static let cluster: Self = "Cluster"
  package static let local: Self = "Local"

  package let rawValue: String
  package init(rawValue: String) { self.rawValue = rawValue }
}

/// The `spec.ipFamilyPolicy` of a Service.
package struct IPFamilyPolicy: OpenEnum {
  package static let preferDualStack: Self = "PreferDualStack"
  package static let requireDualStack: Self = "RequireDualStack"

  package let rawValue: String
  package init(rawValue: String) { self.rawValue = rawValue }
}

/// An element of a Service's `spec.ipFamilies`.
package struct IPFamily: OpenEnum {
  package static let ipv4: Self = "IPv4"
  package static let ipv6: Self = "IPv6"

  package let rawValue: String
  package init(rawValue: String) { self.rawValue = rawValue }
}

/// The `protocol` of a port.
package struct PortProtocol: OpenEnum {
  package static let tcp: Self = "TCP"
  package static let udp: Self = "UDP"
  package static let sctp: Self = "SCTP"

  package let rawValue: String
  package init(rawValue: String) { self.rawValue = rawValue }
}

/// The `operator` of a label selector requirement.
package struct SelectorOperator: OpenEnum {
  package static let `in`: Self = "In"
  package static let notIn: Self = "NotIn"
  package static let exists: Self = "Exists"
  package static let doesNotExist: Self = "DoesNotExist"

  package let rawValue: String
  package init(rawValue: String) { self.rawValue = rawValue }
}

/// The `operator` of a toleration.
package struct TolerationOperator: OpenEnum {
  package static let equal: Self = "Equal"
  package static let exists: Self = "Exists"

  package let rawValue: String
  package init(rawValue: String) { self.rawValue = rawValue }
}

/// The `effect` of a taint or a toleration.
package struct TaintEffect: OpenEnum {
  package static let noSchedule: Self = "NoSchedule"
  package static let preferNoSchedule: Self = "PreferNoSchedule"
  package static let noExecute: Self = "NoExecute"

  package let rawValue: String
  package init(rawValue: String) { self.rawValue = rawValue }
}

/// The `type` of a Node address.
package struct NodeAddressType: OpenEnum {
  package static let internalIP: Self = "InternalIP"
  package static let externalIP: Self = "ExternalIP"

  package let rawValue: String
  package init(rawValue: String) { self.rawValue = rawValue }
}

/// The `status.phase` of a Pod.
package struct PodPhase: OpenEnum {
  package static let running: Self = "Running"
  package static let succeeded: Self = "Succeeded"
  package static let failed: Self = "Failed"

  package let rawValue: String
  package init(rawValue: String) { self.rawValue = rawValue }
}
