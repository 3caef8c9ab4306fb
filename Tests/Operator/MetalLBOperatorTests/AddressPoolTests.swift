import ClusterConfiguration
import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import MetalLBAPI
import OperatorRendering
import Testing

/// Tests how AddressPools are rendered into the ConfigMap `config`.
@Suite(.serialized, .timeLimit(.minutes(3))) struct AddressPoolTests {
  @Test func `A pool is marked while it loses a conflict`() async throws {
    try await withOperatorFixture { fixture in
      try await fixture.createMetalLB()
      try await fixture.createPool("a", ["192.0.2.0/28"])
      try await fixture.createPool("b", ["192.0.2.0/29"])
      try await fixture.withOperator {
        try await fixture.cluster.eventually(AddressPool.self, "b") {
          $0?.metadata.conflictWinners == ["AddressPool/a"]
        }
        _ = try await fixture.client.patch(
          AddressPool.resource, "b", namespace: fixture.namespace,
          .merge(["spec": ["extensions": ["replaces": ["a"]]]]))
        try await fixture.cluster.eventually(AddressPool.self, "b") {
          $0?.metadata.conflictWinners == []
        }
        let winner = try await fixture.client.get(
          AddressPool.self, "a", namespace: fixture.namespace)
        #expect(winner.metadata.annotations.isEmpty)
      }
    }
  }

  @Test func `Pools are rendered whether they are created before or after MetalLB`() async throws {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator {
        try await fixture.createPool("silver", ["192.0.2.16-192.0.2.31", "2001:db8::/120"])
        try await fixture.cluster.eventually(AddressPool.self, "silver") {
          $0?.status?.conditions?.map(\.type) == ["Unserved"]
        }
        try await fixture.createMetalLB()
        try await fixture.eventuallyConfig(
          """
          address-pools:
          - protocol: layer2
            name: silver
            addresses:
            - 192.0.2.16-192.0.2.31
            - 2001:db8::/120

          """)
        try await fixture.createPool("gold", ["192.0.2.5"]) { $0.autoAssign = false }
        try await fixture.eventuallyConfig(
          """
          address-pools:
          - protocol: layer2
            name: gold
            addresses:
            - 192.0.2.5
            auto-assign: false
          - protocol: layer2
            name: silver
            addresses:
            - 192.0.2.16-192.0.2.31
            - 2001:db8::/120

          """)
        let configMap = try await fixture.client.get(
          ConfigMap.self, "config", namespace: fixture.namespace)
        #expect(configMap.metadata.labels["metallb.io/rendered-by"] == "metallb-operator")
        #expect(configMap.metadata.ownerReferences.first?.kind == "MetalLB")
        try await fixture.eventuallyPool("gold", accepted: "True", reason: "Accepted")
      }
    }
  }

  @Test func `Three or more pools can be created in any order`() async throws {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator {
        try await fixture.createMetalLB()
        var names = ["b", "d", "a", "c", "e"]
        for (index, name) in names.enumerated() {
          try await fixture.createPool(name, ["192.0.2.\(index * 16)/28"])
        }
        while !names.isEmpty {
          let expected = names.sorted()
          try await fixture.cluster.eventually(ConfigMap.self, "config", "pools \(expected)") {
            let lines = $0?.data?["config"]?.split(separator: "\n") ?? []
            return lines.filter { $0.hasPrefix("  name: ") }.map { String($0.dropFirst(8)) }
              == expected
          }
          try await fixture.client.delete(
            AddressPool.self, names.remove(at: names.count / 2), namespace: fixture.namespace)
        }
        try await fixture.eventuallyConfig("{}\n", "no pools left")
      }
    }
  }

  @Test func `Both API versions produce the same ConfigMap`() async throws {
    try await withOperatorFixture { fixture in
      let old = ResourceKind(
        group: "metallb.io", version: "v1alpha1", kind: "AddressPool", plural: "addresspools")
      try await fixture.withOperator {
        try await fixture.createMetalLB()
        _ = try await fixture.client.create(
          [
            "apiVersion": "metallb.io/v1alpha1", "kind": "AddressPool",
            "metadata": ["name": "gold", "namespace": .string(fixture.namespace)],
            "spec": ["name": "ignored", "protocol": "layer2", "addresses": ["192.0.2.0/28"]],
          ], old)
        let text = """
          address-pools:
          - protocol: layer2
            name: gold
            addresses:
            - 192.0.2.0/28

          """
        try await fixture.eventuallyConfig(text)
        try await fixture.client.delete(AddressPool.self, "gold", namespace: fixture.namespace)
        try await fixture.eventuallyConfig("{}\n")
        try await fixture.createPool("gold", ["192.0.2.0/28"])
        try await fixture.eventuallyConfig(text)
      }
    }
  }

  @Test func `Each BGP advertisement is rendered with its own settings`() async throws {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator {
        try await fixture.createMetalLB()
        try await fixture.createPool("gold", ["192.0.2.0/28"]) { spec in
          spec.protocol = "bgp"
          var first = AddressPool.BGPAdvertisement()
          first.aggregationLength = 30
          first.localPref = 120
          first.communities = ["64512:7"]
          var second = AddressPool.BGPAdvertisement()
          second.localPref = 100
          spec.bgpAdvertisements = [first, second]
        }
        try await fixture.eventuallyConfig(
          """
          address-pools:
          - protocol: bgp
            name: gold
            addresses:
            - 192.0.2.0/28
            bgp-advertisements:
            - aggregation-length: 30
              aggregation-length-v6: 128
              localpref: 120
              communities:
              - "64512:7"
            - aggregation-length: 32
              aggregation-length-v6: 128
              localpref: 100
              communities: []

          """)
      }
    }
  }

  @Test func `An update changes the ConfigMap`() async throws {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator {
        try await fixture.createMetalLB()
        try await fixture.createPool("gold", ["192.0.2.0/28"])
        try await fixture.eventuallyExists(ConfigMap.self, "config")
        _ = try await fixture.client.patch(
          AddressPool.self, "gold", namespace: fixture.namespace,
          .merge(["spec": ["addresses": ["192.0.2.64/28"], "autoAssign": false]]))
        try await fixture.eventuallyConfig(
          """
          address-pools:
          - protocol: layer2
            name: gold
            addresses:
            - 192.0.2.64/28
            auto-assign: false

          """)
      }
    }
  }

  @Test func `An invalid pool is reported, and working pools are unaffected`() async throws {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator {
        try await fixture.createMetalLB()
        try await fixture.createPool("gold", ["192.0.2.0/28"])
        try await fixture.eventuallyPool("gold", accepted: "True", reason: "Accepted")
        // The ConfigMap stores the last valid version of the pool.
        try await fixture.eventuallyExists(ConfigMap.self, "config")
        try await fixture.createPool("silver", ["192.0.2.15", "192.0.2.64/28"])
        let overlap = try await fixture.eventuallyPool(
          "silver", accepted: "False", reason: "OverlappingAddresses")
        #expect(overlap.message.hasPrefix("spec.addresses[0]"))
        for expected in ["192.0.2.15", "192.0.2.0/28", "AddressPool \(fixture.namespace)/gold"] {
          #expect(overlap.message.contains(expected))
        }
        #expect(!overlap.message.contains("last valid"))
        try await fixture.eventuallyEvent("OverlappingAddresses", about: "silver")

        _ = try await fixture.client.patch(
          AddressPool.self, "gold", namespace: fixture.namespace,
          .merge(["spec": ["addresses": ["192.0.2.300"]]]))
        let invalid = try await fixture.eventuallyPool(
          "gold", accepted: "False", reason: "InvalidAddress")
        #expect(invalid.message.contains("192.0.2.300"))
        #expect(invalid.message.contains("last valid"))
        try await fixture.eventuallyConfig(
          """
          address-pools:
          - protocol: layer2
            name: gold
            addresses:
            - 192.0.2.0/28

          """)
        // Shrinking one pool allows the other to be accepted.
        _ = try await fixture.client.patch(
          AddressPool.self, "gold", namespace: fixture.namespace,
          .merge(["spec": ["addresses": ["192.0.2.0/29"]]]))
        try await fixture.eventuallyPool("gold", accepted: "True", reason: "Accepted")
        try await fixture.eventuallyPool("silver", accepted: "True", reason: "Accepted")
      }
    }
  }

  @Test func `An overlap with an IPAddressPool is detected`() async throws {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator {
        try await fixture.createMetalLB()
        _ = try await fixture.client.create(
          IPAddressPool(
            metadata: ObjectMeta(name: "current", namespace: fixture.namespace),
            spec: .init(addresses: ["192.0.2.0/24"])))
        try await fixture.createPool("gold", ["192.0.2.0/28"])
        let overlap = try await fixture.eventuallyPool(
          "gold", accepted: "False", reason: "OverlappingAddresses")
        #expect(overlap.message.contains("IPAddressPool \(fixture.namespace)/current"))
        try await fixture.client.delete(
          IPAddressPool.self, "current", namespace: fixture.namespace)
        try await fixture.eventuallyPool("gold", accepted: "True", reason: "Accepted")
      }
    }
  }

  @Test(.needsExclusiveCluster) func `The IPAddressPool CRD is optional`() async throws {
    try await withOperatorFixture(withoutCRD: "ipaddresspools", isExclusive: true) { fixture in
      try await fixture.withOperator {
        try await fixture.createMetalLB()
        try await fixture.createPool("gold", ["192.0.2.0/28"])
        try await fixture.eventuallyPool("gold", accepted: "True", reason: "Accepted")
        try await fixture.eventuallyCondition("Progressing", "True")
      }
    }
  }

  @Test func `The ConfigMap is restored when it is edited or deleted`() async throws {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator {
        try await fixture.createMetalLB()
        try await fixture.createPool("gold", ["192.0.2.0/28"])
        let configMap = try await fixture.eventuallyExists(ConfigMap.self, "config")
        let text = configMap.data?["config"]
        _ = try await fixture.client.patch(
          ConfigMap.self, "config", namespace: fixture.namespace,
          .merge(["data": ["config": "address-pools: []"]]))
        try await fixture.eventuallyConfig(text, "restored after an edit")
        try await fixture.client.delete(configMap)
        let uid = configMap.metadata.uid
        try await fixture.cluster.eventually(ConfigMap.self, "config", "restored") { restored in
          restored != nil && restored?.metadata.uid != uid
        }
        try await fixture.eventuallyConfig(text)
      }
    }
  }

  @Test func `A user's ConfigMap is not modified until it can be adopted`() async throws {
    try await withOperatorFixture { fixture in
      let text = """
        address-pools:
        - name: gold
          protocol: layer2
          addresses: [192.0.2.0/28]
        - name: silver
          protocol: layer2
          addresses: [192.0.2.16/28]

        """
      _ = try await fixture.client.create(
        ConfigMap(
          metadata: ObjectMeta(name: "config", namespace: fixture.namespace),
          data: ["config": text]))
      try await fixture.withOperator {
        try await fixture.createMetalLB()
        try await fixture.createPool("gold", ["192.0.2.0/28"])
        let alone = try await fixture.eventuallyPool(
          "gold", accepted: "False", reason: "ConfigMapNotOwned")
        #expect(alone.message.contains("metallb.io/adopt"))
        try await fixture.eventuallyConfig(text)

        _ = try await fixture.client.patch(
          ConfigMap.self, "config", namespace: fixture.namespace,
          .merge(["metadata": ["annotations": ["metallb.io/adopt": "true"]]]))
        try await fixture.cluster.eventually(AddressPool.self, "gold", "names what is missing") {
          $0?.status?.conditions?.first?.message.contains("pool \"silver\"") ?? false
        }
        // A pool with the same name but different addresses does not replace the ConfigMap's entry.
        try await fixture.createPool("silver", ["192.0.2.32/28"])
        try await fixture.cluster.eventually(AddressPool.self, "silver", "says what differs") {
          $0?.status?.conditions?.first?.message.contains("192.0.2.16/28") ?? false
        }
        try await fixture.eventuallyConfig(text)
        _ = try await fixture.client.patch(
          AddressPool.self, "silver", namespace: fixture.namespace,
          .merge(["spec": ["addresses": ["192.0.2.16-192.0.2.31"]]]))
        try await fixture.eventuallyPool("silver", accepted: "True", reason: "Accepted")
        try await fixture.eventuallyPool("gold", accepted: "True", reason: "Accepted")
        try await fixture.eventuallyConfig(
          """
          address-pools:
          - protocol: layer2
            name: gold
            addresses:
            - 192.0.2.0/28
          - protocol: layer2
            name: silver
            addresses:
            - 192.0.2.16-192.0.2.31

          """)
      }
    }
  }

  /// The chart's ConfigMap has a different name, and would be ignored if a ConfigMap `config` existed.
  @Test func `A Helm chart's ConfigMap stays in effect until it is deleted`() async throws {
    try await withOperatorFixture { fixture in
      let name = "release-metallb"
      _ = try await fixture.client.create(
        ConfigMap(
          metadata: ObjectMeta(name: name, namespace: fixture.namespace),
          data: [
            "config": "address-pools: [{name: old, protocol: layer2, addresses: [192.0.2.32/28]}]"
          ]
        ))
      try await fixture.withOperator {
        try await fixture.createMetalLB()
        try await fixture.createPool("gold", ["192.0.2.0/28"])
        let alone = try await fixture.eventuallyPool(
          "gold", accepted: "False", reason: "ConfigMapNotOwned")
        #expect(alone.message.contains("ConfigMap \(fixture.namespace)/\(name)"))
        #expect(alone.message.contains("metallb convert --from-cluster"))
        #expect(
          try await fixture.client.list(ConfigMap.self, namespace: fixture.namespace).items
            .allSatisfy { $0.metadata.name != "config" })

        try await fixture.client.delete(ConfigMap.self, name, namespace: fixture.namespace)
        try await fixture.eventuallyPool("gold", accepted: "True", reason: "Accepted")
      }
    }
  }

  @Test func `A legacy operator's ConfigMap is adopted once every entry has a matching resource`()
    async throws
  {
    try await withOperatorFixture { fixture in
      let namespace = fixture.namespace
      let text = """
        peers:
        - my-asn: 64512
          peer-asn: 64513
          peer-address: 10.9.0.1
          node-selectors:
          - match-labels:
              rack: a
            match-expressions: []
          password: example
          bfd-profile: fast
        - my-asn: 64512
          peer-asn: 64514
          peer-address: 10.9.0.2
          hold-time: 30s
        address-pools:
        - protocol: bgp
          name: gold
          addresses:
          - 192.0.2.0/28
          auto-assign: false
          bgp-advertisements:
          - aggregation-length: 32
            aggregation-length-v6: 128
            localpref: 120
            communities:
            - 64512:7
        bfd-profiles:
        - name: fast
          receive-interval: 150

        """
      // Create the ConfigMap as the last versions of the legacy operator did.
      _ = try await fixture.client.create(
        ConfigMap(
          metadata: ObjectMeta(name: "config", namespace: namespace), data: ["config": text]),
        options: WriteOptions(fieldManager: "manager"))
      func createPeer(
        _ name: String, _ asn: UInt32, _ address: String, _ change: (inout BGPPeer.Spec) -> Void
      ) async throws {
        var spec = BGPPeer.Spec(myASN: 64_512, peerASN: asn, peerAddress: address)
        change(&spec)
        _ = try await fixture.client.create(
          BGPPeer(metadata: ObjectMeta(name: name, namespace: namespace), spec: spec))
      }
      try await fixture.withOperator {
        try await fixture.createMetalLB()
        try await fixture.createPool("gold", ["192.0.2.0/28"]) { spec in
          spec.protocol = "bgp"
          spec.autoAssign = false
          var advertisement = AddressPool.BGPAdvertisement()
          advertisement.localPref = 120
          advertisement.communities = ["64512:7"]
          spec.bgpAdvertisements = [advertisement]
        }
        let pending = try await fixture.eventuallyPool(
          "gold", accepted: "False", reason: "ConfigMapNotOwned")
        #expect(
          pending.message.hasSuffix(
            #": peer 10.9.0.1 (AS 64513), peer 10.9.0.2 (AS 64514), BFD profile "fast""#),
          "\(pending.message)")
        var profile = BFDProfile.Spec()
        profile.receiveInterval = 150
        _ = try await fixture.client.create(
          BFDProfile(metadata: ObjectMeta(name: "fast", namespace: namespace), spec: profile))
        try await createPeer("rack-a", 64_513, "10.9.0.1") { spec in
          spec.nodeSelectors = [LabelSelector(matchLabels: ["rack": "a"])]
          spec.password = "example"
          spec.bfdProfile = "fast"
        }
        try await createPeer("other", 64_514, "10.9.0.2") { $0.holdTime = "40s" }
        try await fixture.cluster.eventually(AddressPool.self, "gold", "names what differs alone") {
          let message = $0?.status?.conditions?.first?.message ?? ""
          return message.contains("BGPPeer \(namespace)/other: spec.holdTime")
            && !message.contains("10.9.0.1") && !message.contains("example")
        }
        try await fixture.eventuallyConfig(text)
        _ = try await fixture.client.patch(
          BGPPeer.self, "other", namespace: namespace, .merge(["spec": ["holdTime": "30s"]]))
        try await fixture.eventuallyPool("gold", accepted: "True", reason: "Accepted")
        try await fixture.eventuallyConfig(
          """
          address-pools:
          - protocol: bgp
            name: gold
            addresses:
            - 192.0.2.0/28
            auto-assign: false
            bgp-advertisements:
            - aggregation-length: 32
              aggregation-length-v6: 128
              localpref: 120
              communities:
              - "64512:7"

          """)
      }
    }
  }

  @Test func `A user's ConfigMap survives the deletion of the MetalLB object`() async throws {
    try await withOperatorFixture { fixture in
      _ = try await fixture.client.create(
        ConfigMap(
          metadata: ObjectMeta(name: "config", namespace: fixture.namespace),
          data: ["config": "{}"]))
      try await fixture.withOperator {
        try await fixture.createMetalLB()
        try await fixture.eventuallyCondition("Progressing", "True")
        try await fixture.client.delete(MetalLB.self, "metallb", namespace: fixture.namespace)
        try await fixture.cluster.waitForDeletion(DaemonSet.self, "speaker")
      }
      try await fixture.eventuallyConfig("{}")
    }
  }

  @Test func `A user's ConfigMap takes effect after the last pool has been deleted`() async throws {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator {
        try await fixture.createMetalLB()
        let pool = try await fixture.createPool("gold", ["192.0.2.0/28"])
        try await fixture.eventuallyExists(ConfigMap.self, "config")
        try await fixture.client.delete(
          AddressPool.self, pool.metadata.name, namespace: fixture.namespace)
        try await fixture.eventuallyConfig("{}\n")
        let text = "address-pools: [{name: own, protocol: layer2, addresses: [192.0.2.32/28]}]"
        _ = try await fixture.client.patch(
          ConfigMap.self, "config", namespace: fixture.namespace,
          .merge(["data": ["config": .string(text)]]),
          options: WriteOptions(fieldManager: "kubectl-client-side-apply"))
        let released = try await fixture.cluster.eventually(
          ConfigMap.self, "config", "it is the user's"
        ) {
          $0?.metadata.labels == [:]
        }
        #expect(released?.metadata.ownerReferences == [])
        try await fixture.createPool("silver", ["192.0.2.16/28"])
        try await fixture.eventuallyPool("silver", accepted: "False", reason: "ConfigMapNotOwned")
        try await fixture.eventuallyConfig(text)
      }
    }
  }
}
