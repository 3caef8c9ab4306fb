import KubernetesAPI

/// One instance of a Pod on one node.
///
/// Tenants can write any reference into an EndpointSlice. A value from a slice must therefore be compared with the
/// node's actual Pods before it has an effect.
struct PodInstance: Hashable {
  var name: NamespacedName
  var uid: String
  var node: String

  init(_ pod: Pod) {
    name = pod.namespacedName
    uid = pod.metadata.uid ?? ""
    node = pod.spec?.nodeName ?? ""
  }

  /// Returns `nil` unless the endpoint refers to a Pod in the slice's own namespace.
  fileprivate init?(_ endpoint: EndpointSlice.Endpoint, in slice: EndpointSlice) {
    guard let target = endpoint.targetRef, target.kind == "Pod",
      target.namespace == slice.metadata.namespace, let uid = target.uid,
      let node = endpoint.nodeName
    else { return nil }
    name = target.namespacedName
    self.uid = uid
    self.node = node
  }
}

/// The Pods on dead nodes that can be removed from their Services' endpoints.
///
/// A Pod is removed only if each of its Services has another ready endpoint in the same address family. That endpoint
/// must be on a node that no speaker reports as dead. A Service's last ready Pod is therefore never removed, and a
/// Service whose Pods are all on dead nodes is left unchanged.
struct DeadEndpoints: Hashable {
  struct Endpoint: Hashable {
    var pod: PodInstance
    var services: Set<ObjectReference>
    /// Whether any of the Services has a UDP or SCTP port.
    var hasDatagramPort = false
  }

  /// The endpoints to remove, sorted by Pod name.
  private(set) var removableEndpoints: [Endpoint] = []
  /// The number of Pods that are kept because one of their Services has no other healthy endpoint.
  private(set) var keptPodCount = 0

  /// Selects the Pods to remove.
  ///
  /// - Parameters:
  ///   - dead: The nodes whose Pods should be removed.
  ///   - suspected: The nodes that may also be dead.
  init(_ slices: some Sequence<EndpointSlice>, dead: Set<String>, suspected: Set<String>) {
    var groups: [EndpointGroup: (pods: [Endpoint], hasHealthyEndpoint: Bool)] = [:]
    for slice in slices {
      guard let group = EndpointGroup(slice) else { continue }
      for endpoint in slice.endpoints ?? [] where endpoint.conditions?.ready ?? true {
        let node = endpoint.nodeName ?? ""
        if dead.contains(node), let pod = PodInstance(endpoint, in: slice) {
          groups[group, default: ([], false)].pods.append(
            Endpoint(
              pod: pod, services: [slice.serviceReference], hasDatagramPort: slice.hasDatagramPort))
        } else if !dead.contains(node), !suspected.contains(node) {
          groups[group, default: ([], false)].hasHealthyEndpoint = true
        }
      }
    }
    var pods: [PodInstance: Endpoint] = [:]
    var kept: Set<PodInstance> = []
    for (found, hasHealthyEndpoint) in groups.values {
      for endpoint in found {
        pods[endpoint.pod, default: endpoint].services.formUnion(endpoint.services)
        if endpoint.hasDatagramPort { pods[endpoint.pod]?.hasDatagramPort = true }
        if !hasHealthyEndpoint { kept.insert(endpoint.pod) }
      }
    }
    keptPodCount = kept.count
    removableEndpoints = pods.values.filter { !kept.contains($0.pod) }.sorted {
      $0.pod.name < $1.pod.name
    }
  }
}

/// Detects when a Pod becomes ready again on a node that is considered dead. Only the kubelet marks a Pod as ready,
/// so the node's kubelet must be running and able to reach the API server.
struct KubeletLivenessTracker: Sendable {
  private struct Key: Hashable {
    var group: EndpointGroup
    var pod: PodInstance
  }

  /// The endpoints that were observed as not ready while their node was considered dead.
  private var unreadyEndpoints: Set<Key> = []

  /// Records the current endpoints, and returns the Pods on the nodes in `dead` that have become ready again.
  mutating func update(_ slices: some Sequence<EndpointSlice>, dead: Set<String>) -> Set<
    PodInstance
  > {
    var unready: Set<Key> = []
    var alive: Set<PodInstance> = []
    for slice in slices {
      guard let group = EndpointGroup(slice) else { continue }
      for endpoint in slice.endpoints ?? [] {
        guard let pod = PodInstance(endpoint, in: slice), dead.contains(pod.node) else {
          continue
        }
        let key = Key(group: group, pod: pod)
        if endpoint.conditions?.ready == false {
          unready.insert(key)
        } else if unreadyEndpoints.contains(key) {
          alive.insert(pod)
        }
      }
    }
    unreadyEndpoints = unready
    return alive
  }
}

/// Identifies a Service's endpoints in one address family. kube-proxy balances traffic within each such group.
private struct EndpointGroup: Hashable {
  var service: NamespacedName
  var family: String

  /// Returns `nil` for a slice that does not belong to a Service.
  init?(_ slice: EndpointSlice) {
    guard let name = slice.metadata.labels[EndpointSlice.serviceNameLabel], !name.isEmpty else {
      return nil
    }
    service = NamespacedName(namespace: slice.metadata.namespace ?? "", name: name)
    family = slice.addressType
  }
}

extension EndpointSlice {
  var hasDatagramPort: Bool { ports?.contains { $0.protocol ?? .tcp != .tcp } == true }

  /// A reference to the slice's Service, for events. The UID comes from the slice's owner reference.
  fileprivate var serviceReference: ObjectReference {
    ObjectReference(
      apiVersion: "v1", kind: "Service", namespace: metadata.namespace,
      name: metadata.labels[Self.serviceNameLabel],
      uid: metadata.ownerReferences.first { $0.kind == "Service" }?.uid)
  }
}
