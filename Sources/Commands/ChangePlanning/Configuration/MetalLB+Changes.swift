import Announcement
import ClusterConfiguration
import ClusterModel
import KubernetesAPI
import MetalLBAPI

extension MetalLB.Spec {
  /// The fields that a plan models, or that cannot stop an announcement. A change of any other field is not verified.
  static let predictableFields: Set = [
    "loadBalancerClass", "nodeSelector", "extensions.speakers", "extensions.failover",
    "image", "logLevel", "speakerGratuitousARPInterval",
    "controllerNodeSelector", "controllerTolerations", "controllerConfig",
    "extensions.controllerLabels", "extensions.icmpReplies",
  ]

  /// Returns the paths of the changed fields whose effect is unknown.
  func unpredictableChanges(from old: Self) -> [String] {
    func changes(_ old: JSONValue?, _ new: JSONValue?, at path: [String]) -> [String] {
      let name = path.joined(separator: ".")
      guard old != new, !Self.predictableFields.contains(name) else { return [] }
      let hasPredictableMembers =
        path.isEmpty || Self.predictableFields.contains { $0.hasPrefix("\(name).") }
      guard hasPredictableMembers else { return ["spec.\(name)"] }
      let keys = [old, new].flatMap { $0?.objectValue?.map(\.key) ?? [] }
      return Set(keys).sorted().flatMap { changes(old?[$0], new?[$0], at: path + [$0]) }
    }
    return changes(try? JSONValue(encoding: old), try? JSONValue(encoding: self), at: [])
  }
}

extension ClusterView {
  /// Applies a change of the MetalLB resource. It decides which nodes have a speaker, and when they are drained.
  mutating func apply(changeOf cluster: ClusterSnapshot, to new: MetalLB?) {
    let old = cluster.metalLB
    let isUninstalled = old != nil && new == nil
    guard !isUninstalled, new?.spec?.extensions?.speakers != .disabled else { return members = [] }
    func selectedNodes(_ metalLB: MetalLB?) -> Set<String> {
      let selector = LabelSelector(matchLabels: metalLB?.spec?.nodeSelector ?? [:])
      return Set(nodes.filter { selector.matches($0.value.labels) }.keys)
    }
    let wasSelected = selectedNodes(old)
    let isSelected = selectedNodes(new)
    // A taint keeps a new Pod off a node, but a running Pod stays for as long as its node is selected.
    let admitting = cluster.nodesAdmittingSpeakers(with: new?.spec?.nodeSelector)
    members.subtract(wasSelected.subtracting(isSelected))
    members.formUnion(Set(admitting.map(\.metadata.name)).subtracting(wasSelected))
    let triggers = new?.spec?.extensions?.failover?.drainOn ?? []
    guard triggers != old?.spec?.extensions?.failover?.drainOn ?? [] else { return }
    defaultDrainOn = Set(triggers.compactMap(DrainTrigger.init(rawValue:)))
    for node in nodes.keys { nodes[node]?.metadata?.drainOn = defaultDrainOn }
  }
}
