import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import MetalLBAPI
import OperatorRendering
import Testing

@testable import MetalLBOperator

/// Tests the lifecycle of a MetalLB resource.
@Suite(.serialized, .timeLimit(.minutes(3))) struct InstallationTests {
  @Test func `Creating a MetalLB object installs MetalLB`() async throws {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator {
        try await fixture.createMetalLB()
        let deployment = try await fixture.eventuallyExists(Deployment.self, "controller")
        let daemonSet = try await fixture.eventuallyExists(DaemonSet.self, "speaker")
        try await fixture.eventuallyExists(ConfigMap.self, "metallb-excludel2")
        try await fixture.eventuallyExists(NetworkPolicy.self, "controller")
        for template in [deployment.spec?.template, daemonSet.spec?.template] {
          let container = try #require(template?.spec.containers?.first)
          #expect(container.image == OperatorFixture.image)
          #expect(container.env?.contains { $0.name == "METALLB_BGP_TYPE" } == false)
        }
        #expect(deployment.metadata.ownerReferences.first?.kind == "MetalLB")
        #expect(daemonSet.metadata.ownerReferences.first?.kind == "MetalLB")

        let progressing = try await fixture.eventuallyCondition("Progressing", "True")
        #expect(progressing.reason == "MetalLBResourcesNotReady")
        try await fixture.reportWorkloadsReady()
        let available = try await fixture.eventuallyCondition("Available", "True")
        #expect(available.observedGeneration == 1)
        let metalLB = try await fixture.client.get(
          MetalLB.self, "metallb", namespace: fixture.namespace)
        let states = metalLB.status?.conditions?.map { "\($0.type)=\($0.status)" }
        // In a shared cluster, the speakers of other tests affect the platform condition.
        #expect(
          states?.dropLast() == [
            "Available=True", "Upgradeable=True", "Progressing=False", "Degraded=False",
            "Reconciling=False", "Stalled=False",
          ])
        #expect(states?.last?.hasPrefix("PlatformSupported=") == true)
      }
    }
  }

  @Test func `The status returns to Progressing when Pods fail`() async throws {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator {
        try await fixture.installMetalLB()
        try await fixture.patchStatus(DaemonSet.self, "speaker", ["numberReady": 1])
        let progressing = try await fixture.eventuallyCondition("Progressing", "True")
        #expect(progressing.message.hasPrefix("DaemonSet speaker: 1/2"))
      }
    }
  }

  private static let imagePullFailure: JSONValue = [
    "waiting": ["reason": "ImagePullBackOff", "message": "not found"]
  ]

  @Test func `The operator waits for the new speaker image while nodes can still pull it`() {
    let (creating, running): (JSONValue, JSONValue) = (
      ["waiting": ["reason": "ContainerCreating"]], ["running": [:]]
    )
    let failing: JSONValue = ["waiting": ["reason": "CrashLoopBackOff"]]
    for (states, expected) in [
      ([], .running), ([creating, creating, creating], .running),
      ([running, failing, creating], .running), ([running, failing, running], .finished),
      // One of the three speaker nodes is down, so its container stays in `ContainerCreating`.
      ([Self.imagePullFailure, Self.imagePullFailure, creating], .running),
      (
        [Self.imagePullFailure, Self.imagePullFailure, Self.imagePullFailure], .failed("not found")
      ),
      ([Self.imagePullFailure, Self.imagePullFailure, running], .running),
    ] as [([JSONValue], ImagePullTracker.Progress)] {
      #expect(
        ImagePullTracker.progress(containerStates: states, speakerCount: 3, elapsed: .zero)
          == expected)
    }
    #expect(
      ImagePullTracker.progress(
        containerStates: [running, creating], speakerCount: 2, elapsed: ImagePullTracker.timeout)
        == .finished)
    // An image that no node has pulled is not rolled out, even after the timeout.
    let initializing: JSONValue = ["waiting": ["reason": "PodInitializing"]]
    #expect(
      ImagePullTracker.progress(
        containerStates: [Self.imagePullFailure, initializing], speakerCount: 2,
        elapsed: ImagePullTracker.timeout)
        == .failed("not found"))
    // Without image pull Pods, only other Pods can show that the image exists.
    for isImageInUse in [true, false] {
      #expect(
        ImagePullTracker.progress(
          containerStates: [], speakerCount: 2, elapsed: ImagePullTracker.timeout,
          isImageInUse: isImageInUse)
          == (isImageInUse ? .finished : .running))
    }
  }

  @Test func `Speakers restart with a new image once their nodes have it`() async throws {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator {
        try await fixture.installMetalLB()
      }
      let newer = "example.org/metallb:v2"
      try await fixture.withOperator(["SPEAKER_IMAGE": newer]) {
        let pull = try await fixture.eventuallyExists(DaemonSet.self, "speaker-image")
        #expect(pull.spec?.template.spec.containers?.map(\.image) == [newer])
        let progressing = try await fixture.eventuallyCondition("Progressing", "True")
        #expect(progressing.message.hasPrefix("DaemonSet speaker-image"))
        for node in ["a", "b"] {
          try await fixture.createPod("pull-\(node)", of: pull, state: Self.imagePullFailure)
        }
        let degraded = try await fixture.eventuallyCondition(
          "Degraded", "True", reason: "ImageUnavailable")
        #expect(degraded.message.contains(newer))
        #expect(degraded.message.contains("not found"))
        #expect(degraded.message.contains("SPEAKER_IMAGE"))
        // The image is not rolled out even if no speaker is ready, as when the only speaker has been deleted.
        try await fixture.reportPods(of: "speaker", created: 0, updated: 0)
        try await fixture.cluster.eventually(MetalLB.self, "metallb", "the speakers are missing") {
          $0?.condition(.progressing)?.message.contains("DaemonSet speaker: 0/2") == true
        }
        let speaker = try await fixture.client.get(
          DaemonSet.self, "speaker", namespace: fixture.namespace)
        #expect(speaker.spec?.template.spec.containers?.first?.image == OperatorFixture.image)

        for node in ["a", "b"] {
          try await fixture.setContainerState(of: "pull-\(node)", ["running": [:]])
        }
        try await fixture.cluster.eventually(DaemonSet.self, "speaker", "it has the new image") {
          $0?.spec?.template.spec.containers?.first?.image == newer
        }
        try await fixture.cluster.waitForDeletion(DaemonSet.self, "speaker-image")
      }
    }
  }

  @Test(.needsExclusiveCluster)
  func `The image is pulled only once while the speakers wait for frr-k8s`() async throws {
    try await withOperatorFixture(isExclusive: true) { fixture in
      let (client, namespace) = (fixture.client, fixture.namespace)
      func update(_ spec: JSONValue) async throws {
        let generation = try await client.patch(
          MetalLB.self, "metallb", namespace: namespace, .merge(["spec": spec])
        ).metadata.generation
        try await fixture.cluster.eventually(MetalLB.self, "metallb", "it is reconciled") {
          $0?.status?.conditions?.first?.observedGeneration == generation
        }
      }
      try await fixture.withOperator { try await fixture.installMetalLB() }
      try await fixture.withOperator(["SPEAKER_IMAGE": "example.org/metallb:v2"]) {
        try await update(["bgpBackend": "frr-k8s"])
        let pull = try await fixture.eventuallyExists(DaemonSet.self, "speaker-image")
        for node in ["a", "b"] {
          try await fixture.createPod("pull-\(node)", of: pull, state: ["running": [:]])
        }
        try await update(["logLevel": "debug"])
        let later = try await client.find(DaemonSet.self, "speaker-image", namespace: namespace)
        #expect(later?.metadata.uid == pull.metadata.uid)
      }
    }
  }

  @Test func `MetalLB is not available without any speakers`() async throws {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator {
        try await fixture.createMetalLB { $0.nodeSelector = ["role": "edge"] }
        try await fixture.eventuallyCondition("Progressing", "True")
        try await fixture.reportWorkloadsReady()
        try await fixture.eventuallyCondition("Available", "True")
        try await fixture.patchStatus(
          DaemonSet.self, "speaker",
          [
            "desiredNumberScheduled": 0, "currentNumberScheduled": 0, "numberReady": 0,
            "updatedNumberScheduled": 0,
          ])
        try await fixture.eventuallyCondition("Available", "False")
        let degraded = try await fixture.eventuallyCondition(
          "Degraded", "True", reason: "NoNodeSelected")
        #expect(degraded.message.contains("spec.nodeSelector (role=edge)"))
        try await fixture.eventuallyEvent("NoNodeSelected", about: "metallb")
      }
    }
  }

  @Test func `Deleting the object removes everything, and recreating it restores everything`()
    async throws
  {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator {
        try await fixture.createPool("gold", ["192.0.2.0/28"])
        for _ in 0..<2 {
          try await fixture.createMetalLB()
          try await fixture.eventuallyCondition("Progressing", "True")
          try await fixture.eventuallyExists(ConfigMap.self, "config")
          try await fixture.client.delete(MetalLB.self, "metallb", namespace: fixture.namespace)
          try await fixture.cluster.waitForDeletion(Deployment.self, "controller")
          try await fixture.cluster.waitForDeletion(DaemonSet.self, "speaker")
          try await fixture.cluster.waitForDeletion(ConfigMap.self, "metallb-excludel2")
          try await fixture.cluster.waitForDeletion(ConfigMap.self, "config")
          try await fixture.cluster.waitForDeletion(NetworkPolicy.self, "controller")
        }
        let pools = try await fixture.client.list(AddressPool.self, namespace: fixture.namespace)
        #expect(pools.items.count == 1)
      }
    }
  }

  @Test func `Obsolete objects from an earlier operator run are deleted at startup`() async throws {
    try await withOperatorFixture { fixture in
      let obsolete = ConfigMap(
        metadata: ObjectMeta(
          name: "metallb-excludel2", namespace: fixture.namespace,
          labels: [Inventory.label: fixture.namespace]))
      _ = try await fixture.client.create(obsolete)
      _ = try await fixture.client.create(
        ConfigMap(metadata: ObjectMeta(name: "somebody-elses", namespace: fixture.namespace)))
      try await fixture.withOperator {
        try await fixture.cluster.waitForDeletion(ConfigMap.self, "metallb-excludel2")
      }
      _ = try await fixture.client.get(
        ConfigMap.self, "somebody-elses", namespace: fixture.namespace)
    }
  }

  @Test func `A change to the MetalLB object is rolled out`() async throws {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator {
        try await fixture.createMetalLB { $0.logLevel = "debug" }
        try await fixture.cluster.eventually(Deployment.self, "controller") { deployment in
          deployment?.spec?.template.spec.containers?.first?.args?.contains("--log-level=debug")
            ?? false
        }
        let spec: JSONValue = [
          "logLevel": nil,
          "controllerConfig": [
            "priorityClassName": "high", "annotations": ["a": "b"],
            "resources": ["limits": ["cpu": "0.2"]],
          ],
        ]
        _ = try await fixture.client.patch(
          MetalLB.self, "metallb", namespace: fixture.namespace, .merge(["spec": spec]))
        try await fixture.cluster.eventually(Deployment.self, "controller") { deployment in
          let template = deployment?.spec?.template
          return template?.spec.priorityClassName == "high"
            && template?.metadata.annotations == ["a": "b"]
            && template?.spec.containers?.first?.args?.contains("--log-level=info") ?? false
        }
        // Removing `controllerConfig` restores the defaults in the Deployment.
        _ = try await fixture.client.patch(
          MetalLB.self, "metallb", namespace: fixture.namespace,
          .merge(["spec": ["controllerConfig": nil]]))
        try await fixture.cluster.eventually(Deployment.self, "controller") { deployment in
          let template = deployment?.spec?.template
          return template?.spec.priorityClassName == "system-cluster-critical"
            && template?.metadata.annotations.isEmpty ?? false
        }
      }
    }
  }

  @Test func `An invalid spec is reported, and running workloads are left unchanged`()
    async throws
  {
    try await withOperatorFixture { fixture in
      try await fixture.withOperator {
        try await fixture.installMetalLB()
        let before = try await fixture.client.get(
          DaemonSet.self, "speaker", namespace: fixture.namespace)
        _ = try await fixture.client.patch(
          MetalLB.self, "metallb", namespace: fixture.namespace,
          .merge(["spec": ["bgpBackend": "bird", "logLevel": "debug"]]))
        let degraded = try await fixture.eventuallyCondition(
          "Degraded", "True", reason: "InvalidSpec")
        #expect(degraded.message.hasPrefix("spec.bgpBackend: "))
        #expect(degraded.message.contains("\"bird\""))
        try await fixture.eventuallyEvent("InvalidSpec", about: "metallb")
        let after = try await fixture.client.get(
          DaemonSet.self, "speaker", namespace: fixture.namespace)
        #expect(after.metadata.generation == before.metadata.generation)
        let available = try await fixture.eventuallyCondition("Available", "True")
        #expect(available.observedGeneration == 2)
      }
    }
  }

  @Test func `An operator that starts before its CRDs exist waits for them`() async throws {
    try await withOperatorFixture(withoutCRD: "metallbs") { fixture in
      try await fixture.withOperator {
        let definition = try #require(
          CustomResourceDefinitions.yaml.first { $0.plural == "metallbs" })
        try await fixture.cluster.installCRDs(yaml: definition.text)
        try await fixture.createMetalLB()
        try await fixture.eventuallyCondition("Progressing", "True")
      }
    }
  }
}
