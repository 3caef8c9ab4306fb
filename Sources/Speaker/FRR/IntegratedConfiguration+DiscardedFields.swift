package import ClusterConfiguration
import KubernetesAPI
package import MetalLBAPI

extension IntegratedConfiguration {
  /// Returns a warning for each setting of a peer that the API server has pruned, because the CRD of an older frr-k8s
  /// lacks the field.
  ///
  /// - Parameters:
  ///   - sent: The result of ``frrK8sSpec(hostname:passwords:)``.
  ///   - stored: The spec that the API server returned for `sent`.
  package func discardedFieldWarnings(sent: FRRConfiguration.Spec, stored: FRRConfiguration.Spec)
    -> [ConfigurationWarning]
  {
    guard sent != stored else { return [] }
    // Inherited routers and neighbors follow the generated ones.
    let pairs = zip(routers, zip(sent.neighborsByRouter, stored.neighborsByRouter)).flatMap {
      zip($0.neighbors.map(\.peer), zip($1.0, $1.1))
    }
    return pairs.flatMap { peer, neighbor in
      neighbor.0.settings.subtracting(neighbor.1.settings).sorted().map { name in
        ConfigurationWarning(
          object: peer.source, reason: .unsupportedByBackend, field: name,
          "the installed frr-k8s discards \(name), so the setting has no effect for this peer: upgrade frr-k8s and its CRDs"
        )
      }
    }
  }
}

extension FRRConfiguration.Spec {
  fileprivate var neighborsByRouter: [[FRRConfiguration.Neighbor]] {
    (bgp?.routers ?? []).map { $0.neighbors ?? [] }
  }
}

extension FRRConfiguration.Neighbor {
  /// The names of the fields that are set. A field that is false has the same effect as a missing field.
  fileprivate var settings: Set<String> {
    var session = self
    session.toAdvertise = nil
    let fields = (try? JSONValue(encoding: session))?.objectValue ?? [:]
    let names = fields.compactMap { $0.value == .bool(false) ? nil : $0.key }
    // Every version of frr-k8s has the other route attributes.
    return Set(names + (toAdvertise?.withAsPathPrepend == nil ? [] : ["asPathPrepend"]))
  }
}
