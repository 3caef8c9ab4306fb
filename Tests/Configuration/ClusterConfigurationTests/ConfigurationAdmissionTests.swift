import KubernetesAPI
import MetalLBAPI
import Testing

@testable import ClusterConfiguration

struct ConfigurationAdmissionTests {
  static let sources = ConfigurationSources(
    ipAddressPools: [
      pool("a", ["10.0.0.0/24"], created: 1), pool("b", ["10.0.1.0/24"], created: 2),
    ],
    l2Advertisements: [advertisement("all")],
    bgpPeers: [peer("p", created: 1) { $0.bfdProfile = "later" }])

  static func evaluateAdmission(
    isNew: Bool = false, _ change: (inout ConfigurationSources) -> ConfigurationObject?
  ) -> ConfigurationAdmission {
    var after = sources
    let object = change(&after)
    return ConfigurationAdmission(before: sources, after: after, object: object, isNew: isNew)
  }

  @Test func `A valid object is admitted even if another object is already invalid`() {
    let admission = Self.evaluateAdmission { sources in
      let new = pool("c", ["10.0.2.0/24"], created: 3)
      sources.upsert(new, in: \.ipAddressPools)
      return ConfigurationObject(new)
    }
    #expect(admission.denial == nil)
    #expect(admission.warnings == [])
  }

  @Test func `A new object that conflicts is denied`() throws {
    let admission = Self.evaluateAdmission { sources in
      var new = pool("c", ["10.0.1.7"])
      new.metadata.creationTimestamp = nil
      sources.upsert(new, in: \.ipAddressPools)
      return ConfigurationObject(new)
    }
    let denial = try #require(admission.denial)
    #expect(denial.contains("overlaps with already defined CIDR \"10.0.1.0/24\""))
  }

  @Test func `An edit to an older pool is denied if it conflicts with a newer pool`() throws {
    let admission = Self.evaluateAdmission { sources in
      let changed = pool("a", ["10.0.0.0/16"], created: 1)
      sources.upsert(changed, in: \.ipAddressPools)
      return ConfigurationObject(changed)
    }
    let denial = try #require(admission.denial)
    #expect(denial.hasPrefix("IPAddressPool metallb-system/b: "))
  }

  @Test func `A missing reference is only a warning`() {
    let admission = Self.evaluateAdmission { sources in
      let new = bgpAdvertisement("x") {
        $0.communities = ["later"]
        $0.ipAddressPools = ["c"]
      }
      sources.upsert(new, in: \.bgpAdvertisements)
      return ConfigurationObject(new)
    }
    #expect(admission.denial == nil)
    #expect(admission.warnings.count == 1)
    #expect(admission.warnings.first?.contains("\"later\"") == true)
  }

  /// Published manifests typically contain a pool followed by its advertisement.
  @Test func `Warnings that a later object would resolve are omitted on creation`() {
    let objects = ConfigurationSources(
      ipAddressPools: [pool("a", ["192.0.2.0/28"])],
      l2Advertisements: [advertisement("all") { $0.ipAddressPools = ["a"] }])
    var (nothing, pools, advertisements) = (ConfigurationSources(), objects, objects)
    nothing.ipAddressPools = []
    pools.l2Advertisements = []
    advertisements.ipAddressPools = []
    for (first, object) in [
      (pools, ConfigurationObject(objects.ipAddressPools[0])),
      (advertisements, ConfigurationObject(objects.l2Advertisements[0])),
    ] {
      for (before, after) in [(nothing, first), (first, objects)] {
        let admission = ConfigurationAdmission(
          before: before, after: after, object: object, isNew: true)
        #expect(admission.denial == nil)
        #expect(admission.warnings == [])
      }
    }
  }

  @Test func `Warnings that no other object can resolve are returned on creation`() {
    let admission = Self.evaluateAdmission(isNew: true) { sources in
      let new = pool("c", ["10.0.2.9/24"], created: 3)
      sources.upsert(new, in: \.ipAddressPools)
      return ConfigurationObject(new)
    }
    #expect(admission.warnings.count == 1)
    #expect(
      admission.warnings.first?.hasPrefix(
        "IPAddressPool metallb-system/c: spec.addresses[0]: \"10.0.2.9/24\"") == true)
  }

  @Test func `A deletion that breaks nothing is admitted with its warnings`() {
    let admission = Self.evaluateAdmission { sources in
      sources.remove(
        NamespacedName(namespace: testNamespace, name: "all"), from: \.l2Advertisements)
      return nil
    }
    #expect(admission.denial == nil)
    #expect(admission.warnings.count == 2)
  }
}
