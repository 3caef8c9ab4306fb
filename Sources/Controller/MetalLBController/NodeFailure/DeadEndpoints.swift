import KubernetesAPI

/// The Pods on dead nodes that can be removed from their Services' endpoints.
///
/// A Pod is removed only if each of its Services has another ready endpoint in the same address family. That endpoint
/// must be on a node that no speaker reports as dead. A Service's last ready Pod is therefore never removed, and a
/// Service whose Pods are all on dead nodes is left unchanged.
struct DeadEndpoints: Hashable {
  struct Endpoint: Hashable {
    var pod: NamespacedName
    /// The UID that identifies this instance of the Pod.
    var uid: String
    var node: String
    var services: Set<ObjectReference>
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
        if dead.contains(node), let pod = endpoint.pod, let uid = pod.uid {
          groups[group, default: ([], false)].pods.append(
            Endpoint(
              pod: pod.namespacedName, uid: uid, node: node, services: [slice.serviceReference]))
        } else if !dead.contains(node), !suspected.contains(node) {
          groups[group, default: ([], false)].hasHealthyEndpoint = true
        }
      }
    }
    var pods: [String: Endpoint] = [:]
    var kept: Set<String> = []
    for (found, hasHealthyEndpoint) in groups.values {
      for endpoint in found {
        pods[endpoint.uid, default: endpoint].services.formUnion(endpoint.services)
        if !hasHealthyEndpoint { kept.insert(endpoint.uid) }
      }
    }
    keptPodCount = kept.count
    removableEndpoints = pods.values.filter { !kept.contains($0.uid) }.sorted { $0.pod < $1.pod }
  }
}

/// Detects when a Pod becomes ready again on a node that is considered dead. Only the kubelet marks a Pod as ready,
/// so the node's kubelet must be running and able to reach the API server.
struct KubeletLivenessTracker: Sendable {
  private struct Key: Hashable {
    var group: EndpointGroup
    var uid: String
  }

  /// The endpoints that were observed as not ready while their node was considered dead.
  private var unreadyEndpoints: Set<Key> = []

  /// Records the current endpoints, and returns the nodes in `dead` whose kubelet has made a Pod ready again.
  mutating func update(_ slices: some Sequence<EndpointSlice>, dead: Set<String>) -> Set<String> {
    var (unready, alive): (Set<Key>, Set<String>) = ([], [])
    for slice in slices {
      guard let group = EndpointGroup(slice) else { continue }
      for endpoint in slice.endpoints ?? [] {
        guard let node = endpoint.nodeName, dead.contains(node), let uid = endpoint.pod?.uid else {
          continue
        }
        let key = Key(group: group, uid: uid)
        if endpoint.conditions?.ready == false {
          unready.insert(key)
        } else if unreadyEndpoints.contains(key) {
          alive.insert(node)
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
  /// A reference to the slice's Service, for events. The UID comes from the slice's owner reference.
  fileprivate var serviceReference: ObjectReference {
    ObjectReference(
      apiVersion: "v1", kind: "Service", namespace: metadata.namespace,
      name: metadata.labels[Self.serviceNameLabel],
      uid: metadata.ownerReferences.first { $0.kind == "Service" }?.uid)
  }
}

extension EndpointSlice.Endpoint {
  fileprivate var pod: ObjectReference? { targetRef?.kind == "Pod" ? targetRef : nil }
}
