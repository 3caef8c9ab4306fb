import KubernetesAPI
import NetworkAddresses
import NodeRules

/// A Pod that serves all Services, on TCP and UDP port 80.
struct SimulatedPod: Hashable {
  var node: Int
  /// Distinguishes the Pods of one node.
  var generation = 0

  var address: IPAddress {
    .v4(IPv4Address(rawValue: 0x0af4_0002 + UInt32(node << 8 + generation)))
  }
}

/// Models the Pods, and the endpoints that kube-proxy uses.
extension SpeakerSimulation {
  /// The Pods that are listed as serving, each with whether it is ready or terminating.
  typealias Endpoints = [(pod: SimulatedPod, isReady: Bool)]

  /// The Pods whose process runs, if their node has power.
  var runningPods: [SimulatedPod] {
    let nodes = speakers.indices.filter { !workloads.nodesWithStoppedPods.contains($0) }
    return nodes.flatMap { pods(on: $0, in: objects) }.map(\.pod) + workloads.unlistedPods
  }

  func pods(in objects: SimulatedObjects) -> Endpoints {
    speakers.indices.filter { objects.nodes[$0].isReady }.flatMap { pods(on: $0, in: objects) }
  }

  private func pods(on node: Int, in objects: SimulatedObjects) -> Endpoints {
    let pods = objects.nodes[node].pods ?? (podNodes?.contains(node) == false ? [:] : [0: true])
    return pods.sorted { $0.key < $1.key }.map {
      (SimulatedPod(node: node, generation: $0.key), $0.value)
    }
  }

  /// - Parameter hasHints: Whether each Pod on a node with a zone has a topology hint for that zone.
  func slice(of endpoints: Endpoints, hasHints: Bool = true) -> EndpointSlice {
    let entries = endpoints.map { pod, isReady in
      var endpoint = EndpointSlice.Endpoint(
        addresses: ["\(pod.address)"],
        conditions: .init(ready: isReady, serving: true, terminating: !isReady),
        nodeName: speakers[pod.node].name)
      if hasHints, let zone = objects.nodes[pod.node].zone {
        endpoint.hints = .init(forZones: [.init(name: zone)])
      }
      return endpoint
    }
    return EndpointSlice(
      metadata: ObjectMeta(), addressType: "IPv4", endpoints: entries,
      ports: [.init(name: "tcp", port: 80), .init(name: "udp", port: 80, protocol: .udp)])
  }

  /// Returns the Pods among which a node's kube-proxy chooses.
  func proxyBackends(of key: NamespacedName, at node: Int) -> [SimulatedPod] {
    let usable = traffic.proxyEndpoints.filter { !isLocal(key) || $0.pod.node == node }
    let ready = usable.filter(\.isReady).map(\.pod)
    let close = ready.filter { objects.nodes[$0.node].zone == objects.nodes[node].zone }
    return [close, ready].first { !$0.isEmpty } ?? usable.map(\.pod)
  }

  /// Lets every kube-proxy catch up with the endpoints, `proxySyncDelay` after they have changed.
  mutating func syncProxies() {
    let current = pods(in: objects)
    guard !current.elementsEqual(traffic.proxyEndpoints, by: ==), !workloads.isProxyDown else {
      return
    }
    let since = traffic.proxyChangeTime ?? now
    traffic.proxyChangeTime = since
    guard now - since >= workloads.proxySyncDelay ?? .zero else { return }
    (traffic.proxyEndpoints, traffic.proxyChangeTime, traffic.lastProxySyncTime) = (
      current, nil, now
    )
    // kube-proxy ends the UDP flows to the Pods that no longer serve.
    let (serving, sessions) = (current.map(\.pod), traffic.sessions)
    for index in speakers.indices {
      speakers[index].kernel.entries = speakers[index].kernel.entries.filter { id, pod in
        sessions[id].transport == .tcp || serving.contains(pod)
      }
    }
  }
}
