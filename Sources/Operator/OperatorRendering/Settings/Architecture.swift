package import KubernetesAPI
import NetworkAddresses

/// A CPU architecture for which the image can be built.
package enum Architecture: String, Sendable, CaseIterable {
  case amd64
  case arm64

  /// The label that the kubelet sets to the architecture of its node.
  package static let nodeLabel = "kubernetes.io/arch"

  /// Parses a comma-separated list, or returns `nil` if it contains an unknown name.
  package static func parse(list: String) -> [Architecture]? {
    let names = list.split(separator: ",")
    let architectures = names.compactMap { Architecture(rawValue: $0.trimmingSpaces) }
    return architectures.count == names.count ? architectures : nil
  }

  /// Returns the architectures to which a rendered Pod's affinity restricts it, or `nil` if there is no restriction.
  package static func required(by affinity: JSONValue) -> [Architecture]? {
    let requirement = affinity[path: termsPath]?[0]?["matchExpressions"]?.arrayValue?.last
    guard requirement?["key"]?.stringValue == nodeLabel else { return nil }
    return requirement?["values"]?.arrayValue?.compactMap(\.stringValue).compactMap(Self.init)
  }

  fileprivate static let termsPath = [
    "nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution", "nodeSelectorTerms",
  ]
}

extension PodSpec {
  /// Narrows the node affinity to nodes that have one of the architectures. An empty list has no effect.
  ///
  /// The chart's template `metallb.pod` has the same logic.
  mutating func restrict(to architectures: [Architecture]) {
    guard !architectures.isEmpty else { return }
    let requirement: JSONValue = [
      "key": .string(Architecture.nodeLabel), "operator": "In",
      "values": .strings(architectures.map(\.rawValue)),
    ]
    let path = Architecture.termsPath
    var restricted = affinity ?? [:]
    // A node needs to match only one term, so each term gets the requirement.
    let terms = restricted[path: path]?.arrayValue?.map { term -> JSONValue in
      let expressions = term["matchExpressions"]?.arrayValue ?? []
      let fields = term["matchFields"]?.arrayValue ?? []
      let matchesNoNode = expressions.isEmpty && fields.isEmpty
      guard !matchesNoNode else { return term }
      var term = term
      term["matchExpressions"] = .array(expressions + [requirement])
      return term
    }
    restricted[path: path] = .array(terms ?? [["matchExpressions": [requirement]]])
    affinity = restricted
  }
}
