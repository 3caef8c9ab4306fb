import ControllerRuntime
import KubernetesAPI

// A speaker that left out an undecodable Node or speaker Pod would take over the addresses that the speaker on that
// node still announces. It therefore substitutes a stand-in with the parts that it can read.

extension Store {
  /// The undecodable objects of which the store has no valid version.
  var unknownObjects: [UndecodableObject] {
    undecodableObjects.filter { lookup($0.key).ifPresent == nil }
  }
}

extension Store<Node> {
  func lookup(name: String) -> Presence<Node> { lookup(NamespacedName(namespace: "", name: name)) }

  func nodeOrStandIn(named name: String) -> Node? {
    switch lookup(name: name) {
    case .present(let node): node
    case .unknown(.undecodable(let object)): Node(standingInFor: object)
    case .absent, .unknown(.notListed), .unknown(.rejected): nil
    }
  }
}

extension Node {
  /// Creates a ready Node, so that gossip or the speaker Pod determines its membership. Returns nil if the labels are
  /// unknown, because selectors could then select the wrong node.
  init?(standingInFor object: UndecodableObject) {
    guard let metadata = try? object.encoded.metadata() else { return nil }
    var status = Status()
    status.conditions = [NodeCondition(type: "Ready", status: .true)]
    self.init(metadata: metadata, status: status)
  }
}

extension Pod {
  /// Creates a Pod with the node, the address and the readiness of an undecodable one. If its conditions cannot be
  /// read, it counts as ready.
  init(standingInFor object: UndecodableObject) {
    let value = try? object.encoded.value()
    var spec = PodSpec()
    spec.nodeName = value?["spec"]?["nodeName"]?.stringValue
    var status = PodStatus()
    status.podIP = value?["status"]?["podIP"]?.stringValue
    let conditions = value?["status"]?["conditions"]?.arrayValue
    let isReady = conditions?.contains {
      $0["type"]?.stringValue == "Ready" && $0["status"]?.stringValue == "True"
    }
    status.conditions = [PodCondition(type: "Ready", status: ConditionStatus(isReady ?? true))]
    self.init(metadata: object.metadata, spec: spec, status: status)
  }
}
