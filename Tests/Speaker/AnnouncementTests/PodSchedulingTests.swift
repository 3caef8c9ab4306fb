import Announcement
import KubernetesAPI
import Testing

@Suite struct PodSchedulingTests {
  private func makeNode(taint: Taint? = nil) -> Node {
    var node = Node(metadata: ObjectMeta(name: "a", labels: ["rack": "5"]), spec: Node.Spec())
    node.spec?.taints = taint.map { [$0] }
    return node
  }

  private func fits(terms: [JSONValue]) -> Bool {
    var spec = PodSpec()
    let required: JSONValue = ["nodeSelectorTerms": .array(terms)]
    spec.affinity = ["nodeAffinity": ["requiredDuringSchedulingIgnoredDuringExecution": required]]
    return spec.fits(makeNode())
  }

  @Test(arguments: [
    ("out-of-service", ""), ("not-ready", "NoExecute"), ("unreachable", "NoExecute"),
    ("disk-pressure", "NoSchedule"), ("memory-pressure", "NoSchedule"),
    ("pid-pressure", "NoSchedule"),
    ("unschedulable", "NoSchedule"), ("network-unavailable", "NoSchedule"),
  ])
  func `A taint needs an explicit or automatic toleration`(name: String, automatic: String) {
    for effect in [TaintEffect.noExecute, .noSchedule, .preferNoSchedule] {
      let taint = Taint(key: "node.kubernetes.io/\(name)", effect: effect)
      var spec = PodSpec()
      spec.hostNetwork = true
      let isTolerated = effect == .preferNoSchedule || effect.rawValue == automatic
      #expect(spec.fits(makeNode(taint: taint)) == isTolerated)
      spec.tolerations = [Toleration(key: taint.key, operator: .exists)]
      #expect(spec.fits(makeNode(taint: taint)))
    }
  }

  @Test(arguments: [
    ("rack In 4 5", true), ("rack In 4", false), ("zone In 5", false),
    ("rack NotIn 5", false), ("rack NotIn 4", true), ("zone NotIn 5", true),
    ("rack Exists", true), ("zone Exists", false), ("rack DoesNotExist", false),
    ("zone DoesNotExist", true),
    ("rack Gt 4", true), ("rack Gt 5", false), ("rack Lt 10", true), ("rack Lt 5", false),
    ("zone Lt 5", false),
    ("metadata.name In a", true), ("metadata.name NotIn a", false),
  ])
  func `A node must meet all requirements of one affinity term`(text: String, isMet: Bool) {
    let words = text.split(separator: " ").map { JSONValue.string(String($0)) }
    let requirement: JSONValue = [
      "key": words[0], "operator": words[1], "values": .array(Array(words[2...])),
    ]
    let field = text.hasPrefix("metadata") ? "matchFields" : "matchExpressions"
    #expect(fits(terms: [[:], [field: [requirement]]]) == isMet)
    #expect(!fits(terms: [[field: [requirement, ["key": "zone", "operator": "Exists"]]]]))
  }
}
