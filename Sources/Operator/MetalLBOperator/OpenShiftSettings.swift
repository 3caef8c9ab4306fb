import ControllerRuntime
import KubernetesAPI
import KubernetesClient
import Logging
import OperatorRendering
import Timekeeping

/// The cluster-wide OpenShift settings that affect MetalLB: the TLS profile, and whether the network operator runs
/// frr-k8s. They are watched, so changes take effect immediately.
struct OpenShiftSettings: Sendable {
  private let apiServers: Informer<LiveObject>
  private let clusterOperators: Informer<LiveObject>
  private let networks: Informer<LiveObject>

  init(client: APIClient, time: TimeSource, logger: Logger) {
    func informer(_ kind: ResourceKind, _ name: String) -> Informer<LiveObject> {
      Informer(
        client: client, kind: kind, fieldSelector: "metadata.name=\(name)", isOptional: true,
        time: time, logger: logger)
    }
    apiServers = informer(TLSProfile.resource, TLSProfile.objectName)
    clusterOperators = informer(
      NetworkOperator.clusterOperatorResource, NetworkOperator.clusterOperatorName)
    networks = informer(NetworkOperator.networkResource, NetworkOperator.networkName)
  }

  var informers: [Informer<LiveObject>] { [apiServers, clusterOperators, networks] }

  /// The cluster-wide TLS settings for servers.
  var tls: Presence<OperatorEnvironment.TLSOptions> {
    switch apiServers.store.lookup(NamespacedName(name: TLSProfile.objectName)) {
    case .present(let object): .present(TLSProfile.options(object.value))
    case .absent: .absent
    case .unknown(let failure): .unknown(failure)
    }
  }

  /// Calls the handler with the TLS settings whenever they may have changed.
  func onTLSChange(_ handler: @escaping @Sendable (OperatorEnvironment.TLSOptions?) -> Void) {
    apiServers.onChange { handler($0.new.map { TLSProfile.options($0.value) }) }
  }

  /// The ClusterOperator object that reports the network operator's version.
  var networkOperator: JSONValue? { clusterOperators.store.list().partial.first?.value }

  /// The configuration of the network operator.
  var network: JSONValue? { networks.store.list().partial.first?.value }
}
