import KubernetesAPI
import MetalLBAPI
import Testing

@testable import ClusterConfiguration

/// Tests that an unreadable object is reported as such, and never as missing.
@Suite struct UnreadableSourceTests {
  private static let kinds =
    ConfigurationSources.currentKinds.map(\.resource) + [
      Secret.resource, ConfigMap.resource, Namespace.resource,
    ]

  /// A valid configuration in which each object is named `a`, and each kind is referred to.
  private static var complete: ConfigurationSources {
    ConfigurationSources(
      ipAddressPools: [
        pool(
          "a", ["192.0.2.16/28"],
          allocation: .init(namespaceSelectors: [LabelSelector(matchLabels: ["team": "a"])]))
      ],
      l2Advertisements: [advertisement("a") { $0.ipAddressPools = ["a"] }],
      bgpAdvertisements: [
        bgpAdvertisement("a") {
          $0.peers = ["a"]
          $0.communities = ["edge"]
        }
      ],
      bgpPeers: [
        peer("a") {
          $0.bfdProfile = "a"
          $0.passwordSecret = .init(name: "a")
        }
      ], bfdProfiles: [profile("a")], communities: [community("a", ["edge": "64512:1"])],
      namespaces: [namespace("a", ["team": "a"])],
      secrets: ["a": secret("a", ["password": "c2VjcmV0"])])
  }

  private func unreadable(_ kind: ResourceKind, named name: String?) -> UnreadableSource {
    UnreadableSource(kind: kind, metadata: name.map { ObjectMeta(name: $0) }, message: "unreadable")
  }

  @Test(arguments: kinds, [nil, "a"] as [String?])
  func `Nothing is reported as missing because it is unreadable`(kind: ResourceKind, name: String?)
  {
    var sources = Self.complete
    #expect(assess(sources).problems == [])
    func clear(_ kind: some AnyConfigurationKind) { sources[keyPath: kind.objects] = [] }
    for current in ConfigurationSources.currentKinds where current.resource == kind {
      clear(current)
    }
    if kind == Secret.resource { sources.secrets = [:] }
    sources.unreadable = [unreadable(kind, named: name)]
    let assessment = assess(sources)
    #expect(Set(assessment.reasons) == [.unreadable])
    #expect(assessment.warnings == [])
    #expect(assessment.configuration.peers.allSatisfy { $0.password != nil })
    let definesPools = [IPAddressPool.resource, ConfigMap.resource, Namespace.resource].contains(
      kind)
    #expect(assessment.mayBeMissingAddresses == definesPools)
    #expect(assessment.hasUnreadablePools == definesPools)
  }

  @Test(arguments: [Secret.resource, Namespace.resource])
  func `An unreadable kind that nothing refers to is not a problem`(kind: ResourceKind) {
    var sources = ConfigurationSources(ipAddressPools: [pool("a", ["192.0.2.16/28"])])
    sources.unreadable = [unreadable(kind, named: nil)]
    #expect(assess(sources).isValid)
  }

  @Test func `An unreadable object does not hide that another one is missing`() {
    var sources = Self.complete
    sources.bfdProfiles = []
    sources.unreadable = [unreadable(BFDProfile.resource, named: "other")]
    #expect(assess(sources).reasons == [.unreadable, .unknownBFDProfile])
  }
}
