import KubernetesAPI
import KubernetesClient
import MetalLBAPI

/// The namespace in which MetalLB runs, regardless of the installation method.
package struct MetalLBLocation: Sendable, Hashable {
  package static let defaultNamespace = "metallb-system"
  /// The label selectors for the speaker DaemonSet: the first for the manifests and the operator, and the second for
  /// the Helm chart.
  static let speakerSelectors = [
    "app=metallb,component=speaker",
    "app.kubernetes.io/name=metallb,app.kubernetes.io/component=speaker",
  ]

  package var namespace: String
  /// Other namespaces that contain speakers.
  package var otherNamespaces: [String] = []
  /// Whether the namespace was specified by the user or found in the cluster. False if the default was assumed.
  package var isKnown = true

  package init(namespace: String) { self.namespace = namespace }

  /// - Parameter name: The namespace that the user specified, or empty or nil if none was specified.
  package init(named name: String?, reader: ClusterReader) async throws {
    // Also list the pools. If no speakers are deployed, the namespace of the pools identifies the installation.
    async let pools = reader.list(IPAddressPool.self, reportsFailure: false)
    let namespaces = try await Self.namespacesWithSpeakers(reader)
    let standard = namespaces.contains(Self.defaultNamespace) ? Self.defaultNamespace : nil
    let named = name.flatMap { $0.isEmpty ? nil : $0 }
    var found = named ?? standard ?? namespaces.min()
    if found == nil { found = try await pools.items.compactMap(\.metadata.namespace).min() }
    self.init(namespace: found ?? Self.defaultNamespace)
    isKnown = found != nil
    otherNamespaces = namespaces.subtracting([namespace]).sorted()
  }

  private static func namespacesWithSpeakers(_ reader: ClusterReader) async throws -> Set<String> {
    var found: Set<String> = []
    for selector in speakerSelectors {
      let options = ListOptions(labelSelector: selector)
      var speakers = try await reader.list(DaemonSet.self, options: options, reportsFailure: false)
      if speakers.isUnreadable {
        speakers = try await reader.list(
          DaemonSet.self, in: defaultNamespace, options: options, reportsFailure: false)
      }
      found.formUnion(speakers.items.compactMap(\.metadata.namespace))
    }
    return found
  }
}
