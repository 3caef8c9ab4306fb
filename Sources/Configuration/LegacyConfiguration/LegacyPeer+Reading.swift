import KubernetesAPI
import MetalLBAPI

extension LegacyPeer {
  /// Reads one item of `peers`.
  init(reading mapping: inout LegacyMapping) throws(LegacyProblem) {
    self.init(
      myASN: try mapping.readRequiredInteger("my-asn"),
      peerASN: try mapping.readRequiredInteger("peer-asn"),
      peerAddress: try mapping.readRequiredString("peer-address"))
    sourceAddress = try mapping.readString("source-address")
    peerPort = try mapping.readInteger("peer-port")
    holdTime = try mapping.readDuration("hold-time")
    keepaliveTime = try mapping.readDuration("keepalive-time")
    routerID = try mapping.readString("router-id")
    nodeSelectors = try mapping.readItems("node-selectors", LabelSelector.init(reading:)) ?? []
    password = try mapping.readString("password")
    bfdProfile = try mapping.readString("bfd-profile")
    ebgpMultiHop = try mapping.readBool("ebgp-multihop") ?? false
  }
}

extension LabelSelector {
  fileprivate init(reading mapping: inout LegacyMapping) throws(LegacyProblem) {
    let labels = try mapping.readPairs("match-labels")
    let expressions = try mapping.readItems("match-expressions") {
      (item) throws(LegacyProblem) in
      Requirement(
        key: try item.readRequiredString("key"),
        operator: SelectorOperator(rawValue: try item.readRequiredString("operator")),
        values: try item.readStrings("values"))
    }
    self.init(
      matchLabels: labels.map { Dictionary($0.map { ($0.key, $0.value) }) { $1 } },
      matchExpressions: expressions)
  }
}

extension BFDProfileEntry {
  /// Reads one item of `bfd-profiles`.
  init(reading mapping: inout LegacyMapping) throws(LegacyProblem) {
    self.init(name: try mapping.readRequiredString("name"))
    spec.receiveInterval = try mapping.readInteger("receive-interval")
    spec.transmitInterval = try mapping.readInteger("transmit-interval")
    spec.detectMultiplier = try mapping.readInteger("detect-multiplier")
    spec.echoInterval = try mapping.readInteger("echo-interval")
    spec.echoMode = try mapping.readBool("echo-mode")
    spec.passiveMode = try mapping.readBool("passive-mode")
    spec.minimumTtl = try mapping.readInteger("minimum-ttl")
  }
}
