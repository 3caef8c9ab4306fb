import Foundation
import KubernetesAPI
import MetalLBAPI
import OperatorRendering
import Testing

/// Checks that OpenShift admits and starts every Pod that MetalLB creates. The `SCCAdmission` model is itself checked
/// against the real admission results in `Recordings`.
@Suite struct SCCAdmissionTests {
  private let installedObjects: [RenderedObject]
  /// A cluster with OpenShift's default SCCs and the permissions of the OpenShift manifest.
  private let cluster: SCCAdmission

  init() throws {
    let objects = try Self.installedObjects(.openshift)
    var grants: [String: [String]] = [:]
    for binding in objects where binding.resource == RoleBinding.resource {
      let roleName = binding.value[path: ["roleRef", "name"]]?.stringValue
      let role = objects.first { $0.resource == Role.resource && $0.name.name == roleName }
      let rules = try role?.value["rules"]?.decode([PolicyRule].self) ?? []
      let names = rules.filter { $0.verbs == ["use"] }.flatMap { $0.resourceNames ?? [] }
      for subject in binding.value["subjects"]?.arrayValue ?? [] {
        grants[subject["name"]?.stringValue ?? "", default: []] += names
      }
    }
    var constraints: [String: SCCAdmission.Constraints] = [:]
    for scc in try Self.jsonLines(inRecording: "stored-sccs.jsonl") {
      constraints[scc["name"]?.stringValue ?? ""] = try scc.decode(SCCAdmission.Constraints.self)
    }
    let annotations = try JSONValue(parsing: Self.recording(named: "namespace.json"))["annotations"]
    let range = (annotations?["openshift.io/sa.scc.uid-range"]?.stringValue ?? "")
      .split(separator: "/").compactMap { Int64($0) }
    installedObjects = objects
    cluster = SCCAdmission(
      constraintsByName: constraints, sccNamesByAccount: grants,
      idRange: range[0]..<range[0] + range[1],
      seLinuxLevel: annotations?["openshift.io/sa.scc.mcs"]?.stringValue ?? "")
  }

  // MARK: The model

  @Test func `The model reproduces the recorded admissions`() throws {
    let records = try Self.jsonLines(inRecording: "admitted-pods.jsonl")
    #expect(records.count == 9)
    for record in records {
      let scenario = record["case"]?.stringValue ?? ""
      let comment: Comment = "\(scenario) \(record["name"]?.stringValue ?? "")"
      // Only the SCC without NET_ADMIN was recorded, so render the SCC for the other scenarios.
      let cluster =
        switch scenario {
        case "hostrules": try self.cluster(with: Self.input(.native, [.icmpReplies, .realTimeBFD]))
        case "frr": try self.cluster(with: Self.input(.frr, []))
        default: self.cluster
        }
      let recorded = try Self.admittedPod(record)
      let (scc, admitted) = try cluster.admit(Self.submittedTemplate(recorded, record))
      #expect(scc == record["scc"]?.stringValue, comment)
      #expect(admitted == recorded, comment)
      let failed =
        record["kubelet"] != nil || record["name"]?.stringValue?.hasPrefix("statuscleaner") == true
      #expect(SCCAdmission.canStart(admitted) == !failed, comment)
    }
  }

  @Test func `The SCC of the speakers matches the recorded SCC`() throws {
    let rendered = try cluster(with: Self.input(.native, [.reset]))
    #expect(
      rendered.constraintsByName["metallb-speaker"] == cluster.constraintsByName["metallb-speaker"])
  }

  @Test func `The model rejects the Deployments of the Kubernetes manifest`() throws {
    let templates = try Self.podTemplates(in: Self.installedObjects(.kubernetes))
    #expect(templates.count == 2)
    for template in templates.values {
      #expect(throws: SCCAdmission.Rejection(violations: ["restricted-v2": [.user, .fsGroup]])) {
        try cluster.admit(template)
      }
    }
  }

  @Test func `The model rejects a speaker whose SCC is too narrow or missing`() throws {
    let speaker = try #require(
      try Self.podTemplates(in: Workloads.render(Self.input(.native, [.icmpReplies])))["speaker"])
    let rejection = SCCAdmission.Rejection(
      violations: ["metallb-speaker": [.capability("NET_ADMIN")]])
    #expect(throws: rejection) { try cluster.admit(speaker) }
    var withoutSCC = cluster
    withoutSCC.constraintsByName["metallb-speaker"] = nil
    #expect(throws: SCCAdmission.Rejection(violations: [:])) { try withoutSCC.admit(speaker) }
  }

  // MARK: The rendered Pods

  @Test func `The Pods of the OpenShift manifest start under restricted-v2`() throws {
    let templates = try Self.podTemplates(in: installedObjects)
    #expect(templates.count == 2)
    for (name, template) in templates {
      let (scc, pod) = try cluster.admit(template)
      #expect(scc == "restricted-v2" && SCCAdmission.canStart(pod), "\(name)")
    }
  }

  @Test(arguments: BGPBackend.allCases)
  func `Every Pod is admitted and starts with every combination of options`(backend: BGPBackend)
    throws
  {
    var expected = [
      "controller": "restricted-v2", "speaker": "metallb-speaker",
      "speaker-image": "metallb-speaker",
    ]
    if backend == .frrK8s {
      expected.merge(["frr-k8s": "privileged", "statuscleaner": "privileged"]) { $1 }
    }
    for options in Option.combinations() {
      let objects = try Workloads.render(Self.input(backend, options))
      let cluster = try cluster(with: objects)
      var used: [String: String] = [:]
      for (name, template) in try Self.podTemplates(in: objects) {
        let (scc, pod) = try cluster.admit(template)
        #expect(SCCAdmission.canStart(pod), "\(name) with \(options)")
        used[name] = scc
      }
      #expect(used == expected, "\(options)")
    }
  }

  @Test(arguments: [BGPBackend.native, .frr, .frrK8sExternal])
  func `The Kubernetes manifest works without its UIDs once the speakers may use privileged`(
    backend: BGPBackend
  ) throws {
    var input = try Self.input(backend, [.icmpReplies, .realTimeBFD])
    input.managesSCC = false
    let workloads = try Workloads.render(input)
    #expect(!workloads.contains { $0.resource == SecurityContextConstraints.resource })
    var templates = try Self.podTemplates(in: workloads)
    for (name, var template) in try Self.podTemplates(in: Self.installedObjects(.kubernetes)) {
      template.spec.securityContext?.runAsUser = nil
      template.spec.securityContext?.fsGroup = nil
      templates[name] = template
    }
    var cluster = cluster
    cluster.sccNamesByAccount = ["speaker": ["privileged"]]
    for (name, template) in templates {
      let (scc, pod) = try cluster.admit(template)
      #expect(scc == (name.hasPrefix("speaker") ? "privileged" : "restricted-v2"), "\(name)")
      #expect(SCCAdmission.canStart(pod), "\(name)")
    }
  }

  @Test(arguments: [BGPBackend.native, .frrK8sExternal])
  func `An SCC with only NET_RAW admits the Pods without their optional capabilities`(
    backend: BGPBackend
  ) throws {
    var input = try Self.input(backend, [])
    input.managesSCC = false
    for capability in input.optionalCapabilities { input.capabilityRejections[capability] = "no" }
    var cluster = cluster
    cluster.constraintsByName["metallb-speaker"]?.allowedCapabilities = ["NET_RAW"]
    let templates = try Self.podTemplates(in: Workloads.render(input))
    #expect(templates.keys.sorted() == ["controller", "speaker", "speaker-image"])
    for (name, template) in templates {
      #expect(SCCAdmission.canStart(try cluster.admit(template).pod), "\(name)")
    }
  }

  @Test(arguments: BGPBackend.allCases)
  func `Every Pod keeps its SCC if its account may also use anyuid`(backend: BGPBackend) throws {
    let objects = try Workloads.render(Self.input(backend, []))
    let cluster = try cluster(with: objects)
    var widened = cluster
    widened.prioritizedSCCNames = ["anyuid"]
    for (name, template) in try Self.podTemplates(in: objects + installedObjects) {
      let scc = try cluster.admit(template).scc
      #expect(try widened.admit(template).scc == scc, "\(name)")
      #expect(template.metadata.annotations["openshift.io/required-scc"] == scc, "\(name)")
    }
  }

  @Test func `After a change of backend or options, the SCC admits the old and the new speakers`()
    throws
  {
    let inputs = try BGPBackend.allCases.flatMap { backend in
      try [[.reset], [Option.icmpReplies, .realTimeBFD]].map { try Self.input(backend, $0) }
    }
    let speakers = try inputs.map {
      try #require(try Self.podTemplates(in: Workloads.render($0))["speaker"])
    }
    for old in speakers {
      // Admission must leave the FRR container unchanged, because FRR needs the default container capabilities.
      let frr = old.spec.containers?.first { $0.name == "frr" }
      for (var input, new) in zip(inputs, speakers) {
        input.capabilitiesInUse = old.spec.addedCapabilities
        let cluster = try cluster(with: input)
        _ = try cluster.admit(new)
        let admitted = try cluster.admit(old).pod
        #expect(admitted.containers?.first { $0.name == "frr" } == frr)
      }
    }
  }

  @Test func `The SCC does not allow a capability that was added to the DaemonSet by hand`() throws
  {
    var input = try Self.input(.native, [.reset])
    input.capabilitiesInUse = ["SYS_MODULE"]
    #expect(try cluster(with: input).constraintsByName == cluster.constraintsByName)
  }

  @Test(arguments: BGPBackend.allCases)
  func `The priority class check does not depend on the speakers' SCC`(backend: BGPBackend) throws {
    var cluster = cluster
    cluster.sccNamesByAccount = [:]
    for component in ["speaker", "controller", "frr-k8s", "statuscleaner"] {
      let pod = Workloads.dryRunPod(of: component, try Self.input(backend, [.icmpReplies]))
      _ = try cluster.admit(PodTemplateSpec(metadata: pod.metadata, spec: try #require(pod.spec)))
    }
  }

  // MARK: Inputs

  /// The settings that change a Pod's privileges, containers or volumes.
  private enum Option: CaseIterable {
    case icmpReplies, realTimeBFD, reset, upstreamImages, customPods

    static func combinations() -> [[Option]] {
      allCases.reduce([[]]) { combinations, option in
        combinations + combinations.map { $0 + [option] }
      }
    }
  }

  private static func input(_ backend: BGPBackend, _ options: [Option]) throws -> RenderingInput {
    var input = try WorkloadsTests.input(.openshift) { spec in
      spec.extensions = .init()
      if options.contains(.icmpReplies) { spec.extensions?.icmpReplies = "Enabled" }
      if options.contains(.realTimeBFD) { spec.extensions?.bfdScheduling = "Realtime" }
      if options.contains(.reset) {
        spec.extensions?.failover = .init(failedNodePods: .markNotReady, connections: .reset)
      }
      guard options.contains(.customPods) else { return }
      var configuration = MetalLB.ComponentConfig()
      configuration.priorityClassName = "edge"
      configuration.runtimeClassName = "crun"
      configuration.annotations = ["example.com/team": "network"]
      configuration.resources = ["limits": ["memory": "128Mi"]]
      spec.speakerConfig = configuration
      spec.controllerConfig = configuration
    }
    input.backend = backend
    input.prepullsSpeakerImage = true
    if options.contains(.upstreamImages) {
      input.environment.images.controller = try ImageReference("example.org/controller:v0.16.1")
      input.environment.images.speaker = try ImageReference("example.org/speaker:v0.16.1")
      input.environment.images.areUpstreamImages = true
    }
    return input
  }

  private static func installedObjects(_ platform: Platform) throws -> [RenderedObject] {
    try OperatorManifest(platform: platform, image: ImageReference("example.org/metallb:1"))
      .objects()
  }

  private func cluster(with input: RenderingInput) throws -> SCCAdmission {
    try cluster(with: Workloads.render(input))
  }

  /// Returns a copy of the cluster model that includes the SCC from `objects`.
  private func cluster(with objects: [RenderedObject]) throws -> SCCAdmission {
    let scc = try #require(objects.first { $0.resource == SecurityContextConstraints.resource })
    var cluster = cluster
    cluster.constraintsByName[scc.name.name] = try scc.value.decode(SCCAdmission.Constraints.self)
    return cluster
  }

  /// Returns the Pod template of each workload in `objects`, keyed by workload name.
  private static func podTemplates(in objects: [RenderedObject]) throws -> [String: PodTemplateSpec]
  {
    var templates: [String: PodTemplateSpec] = [:]
    for object in objects {
      guard let template = object.value[path: ["spec", "template"]] else { continue }
      templates[object.name.name] = try template.decode(PodTemplateSpec.self)
    }
    return templates
  }

  // MARK: Recordings

  private static func recording(named file: String) throws -> String {
    let directory = URL(filePath: #filePath).deletingLastPathComponent()
    return try String(contentsOf: directory.appending(path: "Recordings/\(file)"), encoding: .utf8)
  }

  private static func jsonLines(inRecording file: String) throws -> [JSONValue] {
    try recording(named: file).split(separator: "\n").map { try JSONValue(parsing: String($0)) }
  }

  /// Returns a recorded Pod after admission.
  private static func admittedPod(_ record: JSONValue) throws -> PodSpec {
    var pod = PodSpec()
    pod.serviceAccountName = record["account"]?.stringValue
    pod.hostNetwork = record["hostNetwork"]?.boolValue
    pod.securityContext = try record["pod"]?.decode(PodSecurityContext.self)
    // The containers of the `speaker-image` Pod were not recorded.
    let contexts = record["containers"]?.objectValue ?? ["speaker-image": Self.unprivilegedContext]
    pod.containers = try contexts.map { name, context in
      var container = Container(name: name)
      container.securityContext = context.isNull ? nil : try context.decode(SecurityContext.self)
      return container
    }
    return pod
  }

  private static let unprivilegedContext: JSONValue = [
    "allowPrivilegeEscalation": false, "capabilities": ["drop": ["ALL"]],
  ]

  /// Returns a recorded Pod as it was submitted, without the fields that admission added.
  private static func submittedTemplate(_ recorded: PodSpec, _ record: JSONValue) -> PodTemplateSpec
  {
    var pod = recorded
    pod.securityContext = PodSecurityContext(runAsNonRoot: recorded.securityContext?.runAsNonRoot)
    pod.containers = recorded.containers?.map { container in
      var container = container
      container.securityContext?.runAsNonRoot = nil
      if container.name != "cp-frr-files" { container.securityContext?.runAsUser = nil }
      return container
    }
    var metadata = ObjectMeta()
    metadata.annotations["openshift.io/required-scc"] = record["requiredSCC"]?.stringValue
    return PodTemplateSpec(metadata: metadata, spec: pod)
  }
}
