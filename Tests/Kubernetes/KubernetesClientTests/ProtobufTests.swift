import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import Testing

/// Verifies that a real server's Protobuf and JSON responses decode to the same values.
@Suite(.timeLimit(.minutes(3))) struct ProtobufTests {
  private static let metadataJSON = """
    {"generateName": "web-", "labels": {"a": "b", "empty": ""}, "annotations": {"note": "ä\\n\\"x\\""},
     "finalizers": ["example.org/kept"], "ownerReferences": [{"apiVersion": "example.org/v1", "kind": "Owner",
     "name": "o", "uid": "1", "controller": false, "blockOwnerDeletion": true}]}
    """

  /// Sample Services. The first sets every field, and the second sets as few as possible.
  private static let serviceSamples = [
    """
    {"metadata": \(metadataJSON), "spec": {"type": "LoadBalancer", "selector": {"app": "web", "tier": "1"},
     "ports": [{"name": "a", "port": 80, "targetPort": "http", "appProtocol": "h2"},
       {"name": "b", "port": 65535, "protocol": "UDP", "targetPort": 53}],
     "loadBalancerIP": "192.0.2.1", "loadBalancerClass": "example.org/lb", "externalIPs": ["192.0.2.2", "192.0.2.3"],
     "loadBalancerSourceRanges": ["10.0.0.0/8"], "externalTrafficPolicy": "Local", "internalTrafficPolicy": "Cluster",
     "trafficDistribution": "PreferClose", "allocateLoadBalancerNodePorts": true, "publishNotReadyAddresses": true,
     "sessionAffinity": "ClientIP"},
     "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.1", "ipMode": "Proxy"}, {"hostname": "lb.example.org",
       "ports": [{"port": 80, "protocol": "TCP", "error": "example.org/Busy"}, {"port": 81, "protocol": "UDP"}]}]},
     "conditions": [{"type": "Ready", "status": "True", "observedGeneration": 3, "reason": "Fine", "message": "m",
       "lastTransitionTime": "1969-07-20T20:17:00Z"}]}}
    """,
    #"{"metadata": {"name": "few"}, "spec": {"type": "ExternalName", "externalName": "example.org"}}"#,
  ]

  private static let endpointSliceSamples = [
    """
    {"metadata": \(metadataJSON), "addressType": "IPv4", "endpoints": [{"addresses": ["10.1.0.1", "10.1.0.2"],
       "conditions": {"ready": false, "serving": true, "terminating": true}, "nodeName": "n", "zone": "z",
       "hints": {"forZones": [{"name": "y"}], "forNodes": [{"name": "m"}]}, "targetRef": {"apiVersion": "v1",
       "kind": "Pod", "namespace": "ns", "name": "p", "uid": "2", "resourceVersion": "7", "fieldPath": "spec"}},
       {"addresses": ["10.1.0.3"], "conditions": {"ready": true, "serving": true, "terminating": false}}],
     "ports": [{"name": "a", "port": 80, "protocol": "SCTP", "appProtocol": "h2"}, {}]}
    """,
    #"{"metadata": {"name": "few"}, "addressType": "IPv6", "endpoints": []}"#,
  ]

  @Test func `every property of a Service is the same in both encodings`() async throws {
    try await compareEncodings(Service.self, Self.serviceSamples, except: ["generation"])
  }

  @Test func `every property of an EndpointSlice is the same in both encodings`() async throws {
    try await compareEncodings(EndpointSlice.self, Self.endpointSliceSamples)
  }

  @Test func `every property of a Node is the same in both encodings`() async throws {
    let node = """
      {"metadata": \(Self.metadataJSON), "spec": {"podCIDR": "10.1.0.0/24", "podCIDRs": ["10.1.0.0/24"], "providerID": "example://1",
       "unschedulable": true, "taints": [{"key": "k", "value": "v", "effect": "NoExecute", "timeAdded": "2026-01-01T00:00:00Z"}]},
       "status": {"addresses": [{"type": "InternalIP", "address": "198.18.0.1"}], "images": [{"names": ["a"]}],
       "conditions": [{"type": "Ready", "status": "True", "reason": "Fine", "message": "m",
         "lastHeartbeatTime": "2026-01-02T00:00:00Z", "lastTransitionTime": "2026-01-01T00:00:00Z"}]}}
      """
    try await compareEncodings(Node.self, [node], except: ["generation", "namespace"])
  }

  /// Creates an object from each sample and checks that its Protobuf and JSON encodings decode to the same value.
  ///
  /// - Parameter unset: The properties that the server never sets for this kind.
  private func compareEncodings<R: KubernetesResource>(
    _ type: R.Type, _ samples: [String], except unset: Set<String> = []
  ) async throws {
    try await withTestCluster(isExclusive: !R.resource.isNamespaced) { cluster in
      let (client, namespace) = (cluster.client, R.resource.isNamespaced ? cluster.namespace : nil)
      var properties: [String: Bool] = [:]
      for text in samples {
        var sample = try JSONValue(parsing: text)
        sample[path: ["metadata", "namespace"]] = namespace.map { .string($0) }
        let name = try await client.create(sample, R.resource).decode(R.self).metadata.name
        if let status = sample["status"] {
          _ = try await client.patch(
            R.resource, name, namespace: namespace, .merge(["status": status]),
            subresource: "status")
        }
        if sample["metadata"]?["finalizers"] != nil {
          try await client.delete(R.self, name, namespace: namespace)
        }
        let json = try await client.get(R.resource, name, namespace: namespace).decode(R.self)
        #expect(try await client.get(R.self, name, namespace: namespace) == json)
        // Also record the sample's own properties, because an older API server drops newer fields.
        Self.recordProperties(of: [json, try sample.decode(R.self)], in: &properties)
      }
      #expect(Set(properties.filter { !$1 }.keys.map(Self.lastPathComponent)).isSubset(of: unset))

      let json = try await client.list(R.resource, namespace: namespace).items
      let options = ListOptions(limit: 1, representation: .protobuf)
      let paged = try await client.list(R.resource, namespace: namespace, options: options) {
        item in
        #expect(throws: EncodedObject.ParsingError.unexpectedProtobuf) { try item.value() }
        return try item.decode(R.self)
      }
      #expect(paged.items == (try json.map { try $0.decode(R.self) }))
      #expect(paged.metadata.resourceVersion != nil)
      for object in paged.items {
        _ = try await client.patch(
          R.self, object.metadata.name, namespace: namespace,
          .merge(["metadata": ["finalizers": .null]]))
      }
    }
  }

  private static func lastPathComponent(_ path: String) -> String {
    String(path.split(separator: ".").last ?? "")
  }

  /// Records, for each optional or collection property, whether it is set in at least one value. `found` is keyed by
  /// property path.
  private static func recordProperties(
    of value: Any, at path: String = "", in found: inout [String: Bool]
  ) {
    let mirror = Mirror(reflecting: value)
    switch mirror.displayStyle {
    case .optional, .collection:
      found[path] = found[path] == true || !mirror.children.isEmpty
      for child in mirror.children { recordProperties(of: child.value, at: path, in: &found) }
    case .struct:
      for child in mirror.children {
        recordProperties(of: child.value, at: "\(path).\(child.label ?? "")", in: &found)
      }
    default: break
    }
  }

  private static func service(_ name: String, _ cluster: TestCluster, port: Int = 80) -> Service {
    var spec = Service.Spec()
    spec.ports = [Service.Port(port: port)]
    return Service(metadata: ObjectMeta(name: name, namespace: cluster.namespace), spec: spec)
  }

  @Test func `a rejected request has the same status in both encodings`() async throws {
    try await withTestCluster { cluster in
      let client = cluster.client
      _ = try await client.create(Self.service("taken", cluster))
      for service in [Self.service("taken", cluster), Self.service("bad", cluster, port: -1)] {
        let protobuf = await #expect(throws: KubernetesError.self) {
          try await client.create(service)
        }
        let json = await #expect(throws: KubernetesError.self) {
          try await client.create(service.jsonValue(), Service.resource)
        }
        #expect(json?.status?.details != nil)
        #expect(protobuf?.status == json?.status)
      }
    }
  }

  @Test func `a Protobuf watch delivers changes`() async throws {
    try await withTestCluster { cluster in
      let (client, namespace) = (cluster.client, cluster.namespace)
      let options = WatchOptions(representation: .protobuf)
      let created = try await client.create(Self.service("a", cluster))
      var events = try await client.watch(Service.resource, namespace: namespace, options: options)
        .makeAsyncIterator()
      guard case .added(let added)? = try await events.next(), case .protobuf = added else {
        throw UnexpectedWatchEventError()
      }
      #expect(try added.decode() == created)
      let changed = try await client.patch(
        Service.self, "a", namespace: namespace, .merge(["metadata": ["labels": ["a": "b"]]]))
      guard case .modified(let modified)? = try await events.nextEventSkippingBookmarks() else {
        throw UnexpectedWatchEventError()
      }
      #expect(try modified.decode() == changed)
      #expect(modified.identity.version == changed.metadata.resourceVersion)
      try await client.delete(changed)
      guard case .deleted(let deleted)? = try await events.nextEventSkippingBookmarks() else {
        throw UnexpectedWatchEventError()
      }
      #expect(deleted.identity.key == created.namespacedName)
    }
  }

  @Test func `a Protobuf watch delivers error events`() async throws {
    try await withTestCluster { cluster in
      // Request a resource version that the server never reaches, so that it times out and sends an error event.
      let options = WatchOptions(
        resourceVersion: "\(Int64.max)", sendsInitialEvents: true, representation: .protobuf)
      do {
        var events = try await cluster.client.watch(Service.resource, options: options)
          .makeAsyncIterator()
        guard case .error(let status)? = try await events.next() else {
          throw UnexpectedWatchEventError()
        }
        #expect(status.code == 504 && status.details?.retryAfterSeconds == 1)
      } catch let error as KubernetesError where error.code == 422 {
        try Test.cancel("the server has no streaming lists")
      }
    }
  }

  @Test func `a JSON response to a Protobuf request is accepted`() async throws {
    try await ScriptedServer.run { _, response in
      try await response.send(200, ["metadata": ["name": "a"]])
    } _: { server in
      let client = APIClient(configuration: server.configuration)
      let service = try await client.get(Service.self, "a", namespace: "ns")
      #expect(service.metadata.name == "a")
    }
  }

  private struct UnexpectedWatchEventError: Error {}
}

extension WatchStream.Iterator {
  fileprivate mutating func nextEventSkippingBookmarks() async throws -> WatchEvent? {
    while let event = try await next() {
      guard case .bookmark = event else { return event }
    }
    return nil
  }
}
