import Announcement
package import KubernetesAPI
import MetalLBAPI
package import NetworkAddresses

/// A Service as stored on the API server. By default, every ready node runs one of its Pods.
package struct SimulatedService: Hashable, Sendable {
  package var address: IPAddress
  /// The other addresses of a Service that requests several.
  var additionalAddresses: [IPAddress] = []
  package var hasEndpoint = true
  /// The time from which the service proxies have rules for the Service.
  var programmingTime: ContinuousClock.Instant

  var addresses: [IPAddress] { [address] + additionalAddresses }
}

/// The objects on the API server, or a speaker's copy of them.
struct SimulatedObjects {
  struct NodeObject: Hashable {
    var isReady = true
    var isCordoned = false
    var isNetworkUnavailable = false
    /// An address that the Node reports in addition to its usual one.
    var additionalAddress: IPAddress?
    var zone: String?
    /// Whether each generation of the node's Pod is ready or terminating, or nil for one ready Pod.
    var pods: [Int: Bool]?
  }

  var nodes: [NodeObject] = []
  /// The nodes whose speaker Pod is ready.
  var readySpeakers: Set<Int> = []
  var services: [NamespacedName: SimulatedService] = [:]
  var statuses: [NamespacedName: [Int: ServiceL2Status.Status]] = [:]
}

/// Models the API server, the kubelets, the controller and the speakers' caches.
extension SpeakerSimulation {
  package var services: [NamespacedName: SimulatedService] { objects.services }

  package mutating func setEndpoint(_ exists: Bool, of service: NamespacedName) {
    objects.services[service]?.hasEndpoint = exists
    publishAPIUpdate()
  }

  /// Adds a Service with previously unused addresses, unless it is given one.
  @discardableResult
  package mutating func addService(address: IPAddress? = nil, addressCount: Int = 1)
    -> NamespacedName
  {
    let key = NamespacedName(namespace: "ns", name: "web\(createdServiceCount)")
    createdServiceCount += 1
    var service = SimulatedService(
      address: address ?? makeAddress(), programmingTime: now + (workloads.proxySyncDelay ?? .zero))
    service.additionalAddresses = (1..<addressCount).map { _ in makeAddress() }
    objects.services[key] = service
    publishAPIUpdate()
    return key
  }

  mutating func removeService(_ key: NamespacedName) {
    objects.services[key] = nil
    publishAPIUpdate()
  }

  mutating func updateNode(_ index: Int, _ change: (inout SimulatedObjects.NodeObject) -> Void) {
    change(&objects.nodes[index])
    publishAPIUpdate()
  }

  /// Marks a Node as not ready, as the node controller does when the kubelet cannot reach the API server.
  package mutating func markNotReady(_ node: Int) {
    network.notReadyNodes.insert(node)
    enqueue(.readiness(node), after: .zero)
  }

  /// Disconnects all nodes from the API server until ``heal()`` is called.
  package mutating func stopAPIServer() { network.apiDisconnectedNodes = Set(speakers.indices) }

  /// Models the controller, which assigns a new address when a speaker reports a conflict.
  mutating func reassignAddress(replacing address: IPAddress) {
    guard reassignsAddresses, let key = services.first(where: { $0.value.address == address })?.key
    else { return }
    lostAddressCount += 1
    let other = makeAddress()
    objects.services[key]?.address = other
    publishAPIUpdate()
  }

  mutating func checkReadiness(of index: Int) {
    let speaker = speakers[index]
    let isDown =
      speaker.runState == .off
      && speaker.stopTime.map { now - $0 >= nodeMonitorGracePeriod } == true
    let isNodeReady = !isDown && !network.notReadyNodes.contains(index)
    let isConfigured = !speaker.lacksSource || speaker.core?.isConfigurationComplete != false
    let isPodReady = isNodeReady && isRunning(index) && !speaker.isTerminating && isConfigured
    guard
      isNodeReady != objects.nodes[index].isReady
        || isPodReady != objects.readySpeakers.contains(index)
    else { return }
    if isPodReady {
      objects.readySpeakers.insert(index)
    } else {
      objects.readySpeakers.remove(index)
    }
    updateNode(index) { $0.isReady = isNodeReady }
  }

  mutating func publishAPIUpdate() {
    for index in speakers.indices where speakers[index].membership != nil {
      schedule(.apiUpdate, at: index, after: randomDuration(milliseconds: 1...50))
    }
  }

  // MARK: A speaker's caches

  /// Passes the objects that have changed to a speaker.
  mutating func readObjects(at index: Int) {
    guard !network.apiDisconnectedNodes.contains(index) else { return }
    let cached = speakers[index].objects
    let (old, new) = (cached ?? SimulatedObjects(), objects)
    speakers[index].objects = new
    if cached == nil || speakers[index].lacksSource {
      speakers[index].lacksSource = invalidSource != nil
      handle(
        invalidSource?.input(lackingPartOf: configuration) ?? .configuration(configuration),
        at: index)
      if cached != nil { enqueue(.readiness(index), after: .seconds(1)) }
    }
    if old.nodes != new.nodes { handle(.nodes(speakers.indices.map(node)), at: index) }
    if cached == nil || old.readySpeakers != new.readySpeakers {
      let pods = speakers.indices.map {
        (speakers[$0].name, Bool?.some(new.readySpeakers.contains($0)))
      }
      handle(.speakerPods(Dictionary(uniqueKeysWithValues: pods)), at: index)
    }
    let readyNodes = Set(
      speakers.indices.filter { new.nodes[$0].isReady && podNodes?.contains($0) != false }.map {
        speakers[$0].name
      })
    // A watch reports that an address was released before it reports its next Service.
    for key in old.services.keys.sorted() where new.services[key] == nil {
      handle(.service(key, nil, .none), at: index)
    }
    if old.nodes != new.nodes || old.services != new.services {
      for (key, service) in new.services.sorted(by: { $0.key < $1.key }) {
        var info = ServiceInfo(
          key: key, addresses: service.addresses, hasLocalTrafficPolicy: isLocal(key))
        info.hasPoolAnnotation = true
        info.hasMultipleAddresses = !service.additionalAddresses.isEmpty
        info.ports = .init(tcp: 80, healthCheck: isLocal(key) ? 30_000 : nil)
        var endpoints = UsableEndpoints(hasAny: true, nodes: [])
        if new.nodes.contains(where: { $0.pods != nil }) {
          endpoints = UsableEndpoints([slice(of: pods(in: new))])
        } else if !externalServices.contains(key) {
          endpoints.nodes = readyNodes
          endpoints.podAddress =
            hostNetworkServices.contains(key) ? Self.nodeAddress(0) : IPAddress("10.244.0.2")
        }
        handle(.service(key, info, service.hasEndpoint ? endpoints : .none), at: index)
      }
    }
    for key in new.statuses.filter({ old.statuses[$0.key] != $0.value }).keys.sorted() {
      let statuses = (new.statuses[key] ?? [:]).sorted { $0.key < $1.key }
      let all = statuses.map { ServiceL2Status(metadata: ObjectMeta(), status: $0.value) }
      let writers = statuses.filter { cached != nil && old.statuses[key]?[$0.key] != $0.value }
      for writer in writers.isEmpty ? [nil] : writers.map(\.value.node) {
        handle(.statuses(key, all, writer: writer), at: index)
      }
    }
    for key in speakers[index].unwrittenStatuses.sorted() { schedule(.writeStatus(key), at: index) }
    speakers[index].unwrittenStatuses = []
    if cached == nil { joinPeers(from: index) }
    reconcileUpstream(at: index, repeatsAnnouncements: false)
  }

  func node(_ index: Int) -> Node {
    let (name, object) = (speakers[index].name, objects.nodes[index])
    var node = Node(metadata: ObjectMeta(name: name, labels: [Self.hostnameLabel: name]))
    node.metadata.labels["topology.kubernetes.io/zone"] = object.zone
    node.spec = Node.Spec()
    node.spec?.unschedulable = object.isCordoned && disabledMechanism != .draining
    node.status = Node.Status()
    node.status?.addresses = [Self.nodeAddress(index), object.additionalAddress].compactMap {
      $0.map { NodeAddress(type: .internalIP, address: "\($0)") }
    }
    node.status?.conditions = [
      NodeCondition(type: "Ready", status: object.isReady ? .true : .false),
      NodeCondition(
        type: NodeState.networkUnavailableCondition,
        status: object.isNetworkUnavailable ? .true : .false),
    ]
    return node
  }

  // MARK: Status objects

  /// Brings a node's status object for a Service up to date.
  mutating func writeStatus(of key: NamespacedName, at index: Int) {
    guard !network.apiDisconnectedNodes.contains(index) else {
      speakers[index].unwrittenStatuses.insert(key)
      return
    }
    let (name, service) = (speakers[index].name, speakers[index].objects?.services[key])
    guard let core = speakers[index].core else {
      let status = ServiceL2Status.Status(
        node: name, serviceName: key.name, serviceNamespace: key.namespace)
      let isOwner = service.map { speakers[index].upstreamAddresses.contains($0.address) } == true
      return setStatus(isOwner ? status : nil, of: key, node: index)
    }
    let layer2 = core.layer2
    let hasRecord =
      objects.statuses[key]?.values.contains { $0.extensions?.addresses != nil } == true
    switch core.desiredLayer2Status(of: key, exists: service != nil, hasRecord: hasRecord, now: now)
    {
    case .unchanged: break
    case .absent: setStatus(nil, of: key, node: index)
    case .standby(let terms):
      setStatus(
        ServiceL2Status.makeStandbyStatus(for: key, node: name, terms: terms), of: key, node: index)
    case .announced(let announcement, let terms):
      let conflicts = layer2.conflicts(of: key, now: now).map {
        ServiceL2Status.Conflict($0.address, $0.conflict)
      }
      let status = ServiceL2Status.makeStatus(
        of: announcement, for: key, node: name, usableInterfaces: [], conflicts: conflicts,
        terms: terms)
      setStatus(status, of: key, node: index)
      // The owner removes the outdated objects of nodes that have had no speaker for a while.
      for (other, status) in (objects.statuses[key] ?? [:]).sorted(by: { $0.key < $1.key }) {
        guard other != index, let stopTime = speakers[other].stopTime,
          let record = AddressOwners.Record(
            ServiceL2Status(metadata: ObjectMeta(), status: status)),
          layer2.owners.isOutdated(record, for: key)
        else { continue }
        if now - stopTime > .seconds(40) {
          setStatus(nil, of: key, node: other)
        } else {
          schedule(.writeStatus(key), at: index, after: .seconds(30))
        }
      }
    }
  }

  private mutating func setStatus(
    _ status: ServiceL2Status.Status?, of key: NamespacedName, node: Int
  ) {
    guard objects.statuses[key]?[node] != status else { return }
    objects.statuses[key, default: [:]][node] = status
    writeCount += 1
    publishAPIUpdate()
  }
}
