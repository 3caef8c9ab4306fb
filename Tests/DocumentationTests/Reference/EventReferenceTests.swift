import ClusterConfiguration
import ControllerRuntime
import KubernetesAPI
import MetalLBAPI
import ServiceAssignment
import Testing

@testable import ConfigurationWatch
@testable import MetalLBController
@testable import MetalLBOperator

@Suite struct EventReferenceTests {
  /// The reference page is generated from enums, so it would omit any reason or condition that is created from a string
  /// literal.
  @Test func `Events and conditions are created only from documented enums`() throws {
    for file in try SourceFile.all(containing: "ecorder.record(") {
      #expect(file.captures(/record\(\s*[^,()]+,\s*reason:\s*"([^"]*)"/) == [], "\(file.name)")
    }
    #expect(
      try SourceFile.all(containing: " Condition(").map(\.name).sorted() == [
        "ConfigurationState+Assessment.swift", "ConfigurationStatus.swift",
        "MetalLBConditions.swift",
        // The annotation reference describes this file's only condition.
        "ServiceStatusView.swift",
        "SessionSummary.swift",
      ])
  }

  @Test func `Reasons are their Swift names in UpperCamelCase, except for upstream's reasons`() {
    func irregular<Reason: CaseIterable & RawRepresentable<String>>(_ type: Reason.Type) -> [String]
    {
      type.allCases.filter {
        $0.rawValue.first?.isUppercase != true || $0.rawValue.lowercased() != "\($0)".lowercased()
      }.map(\.rawValue)
    }
    #expect(irregular(EventReason.self) == ["nodeAssigned", "announceFailed"])
    #expect(
      irregular(ServiceEvent.Reason.self) == [
        "nolbIPsIPFamily", "noclusterIPsIPFamily", "not enough clusterips", "deprecatedAnnotation",
      ])
    #expect(irregular(FieldError.Reason.self) == [])
    #expect(irregular(ConfigurationWarning.Reason.self) == [])
  }

  @Test func `Every condition of a ConfigurationState is described`() {
    let object = ConfigurationObject(
      reference: ObjectReference(Community(metadata: ObjectMeta(name: "a"))))
    let worst = ConfigurationAssessment(
      problems: FieldError.Reason.allCases.map {
        ConfigurationProblem(
          object: object, error: FieldError($0, field: "", ""), consequence: .excluded,
          affectsPools: false)
      },
      warnings: ConfigurationWarning.Reason.allCases.map {
        ConfigurationWarning(object: object, reason: $0, "")
      })
    var reasons: [String: Set<String>] = [:]
    for component in [ConfigurationStateWriter.Component.controller, .speaker(node: "a")] {
      for assessment in [ConfigurationAssessment(), worst] {
        let status = ConfigurationState.Status(
          assessment, by: component, metricsFailure: "closed", previous: nil,
          now: Timestamp(microseconds: 0))
        for condition in status.conditions ?? [] {
          reasons[condition.type, default: []].insert(condition.reason)
        }
      }
    }
    let described = ReasonDescriptions.configurationState.map { ($0.type, Set($0.reasons)) }
    #expect(reasons == Dictionary(uniqueKeysWithValues: described))
  }

  @Test func `The event reference is up to date`() throws {
    var page = ReferencePage(title: "Events and conditions")
    page.add(
      """
      MetalLB reports what it does in Kubernetes events, and reports lasting states in conditions. Match on reasons in \
      scripts and alerts, because messages can change between versions. To see the events of an object, describe it:

      ```sh
      kubectl describe service web
      ```

      To diagnose a problem by its symptom, see [Troubleshooting](../operations/troubleshooting.md).
      """)
    Self.addEvents(to: &page)
    Self.addConditions(to: &page)
    try page.expectUpToDate(named: "events.md")
  }

  private static func addEvents(to page: inout ReferencePage) {
    func add(on subject: ReasonDescriptions.Subject) {
      for reason in EventReason.allCases {
        let description = ReasonDescriptions.of(reason)
        if description.subject == subject {
          page.addEntry(reason.rawValue, [description.type], description.text)
        }
      }
    }
    page.add("## Events on Services")
    page.add("### Address assignment")
    for reason in ServiceEvent.Reason.allCases {
      page.addEntry(
        reason.rawValue, [reason.isWarning ? "Warning" : "Normal"], ReasonDescriptions.of(reason))
    }
    page.add("### Announcement")
    add(on: .service)
    page.add("## Events on BGPPeers")
    page.add("Speakers record these events if they use the `native` backend.")
    add(on: .peer)
    page.add("## Events on Nodes")
    page.add("These events are stored in the `default` namespace.")
    add(on: .node)
    page.add("## Events on the MetalLB resource")
    add(on: .metalLB)
    page.add(
      """
      When the `Degraded` or `PlatformSupported` [condition](#metallb-conditions) reports a new problem, the operator also \
      records a Warning event with the same reason.
      """)
    page.add("## Events on configuration resources")
    page.add(
      "These Warning events are recorded on the pool, advertisement, peer, or other resource that causes them."
    )
    page.add("### Configuration errors")
    page.add(
      """
      The admission webhooks reject most invalid resources. If an invalid resource is stored anyway, MetalLB keeps using its \
      last valid version or ignores the resource. The rest of the configuration stays in effect.
      """)
    for reason in FieldError.Reason.allCases.sorted(by: { $0.rawValue < $1.rawValue }) {
      page.addEntry(reason.rawValue, [], ReasonDescriptions.of(reason))
    }
    page.add("### Configuration warnings")
    page.add(
      "A warning points to a setting that is valid but is probably a mistake. The resource stays in effect."
    )
    for reason in ConfigurationWarning.Reason.allCases.sorted(by: { $0.rawValue < $1.rawValue }) {
      page.addEntry(reason.rawValue, [], ReasonDescriptions.of(reason))
    }
  }

  private static func addConditions(to page: inout ReferencePage) {
    page.add("## MetalLB conditions")
    page.add(
      "The operator sets these conditions on the MetalLB resource. If none of the listed reasons applies, the reason is the name of the condition."
    )
    for type in MetalLB.ConditionType.allCases {
      page.add("### \(type.rawValue)")
      page.add("This condition is \(ReasonDescriptions.of(type))")
      for reason in MetalLBReason.allCases where ReasonDescriptions.of(reason).condition == type {
        page.addEntry(reason.rawValue, [], ReasonDescriptions.of(reason).text)
      }
    }
    page.add("## Configuration resource conditions")
    page.add(
      """
      Pools, advertisements, peers, BFD profiles and communities have the [conditions](../configuration/status.md) \
      `Ready`, `Reconciling` and `Stalled`. The operator also records an event when an AddressPool is rejected or \
      recovers. The reason is one of the following, or a [configuration error](#configuration-errors).
      """)
    for reason in ReadinessReason.allCases {
      page.addEntry(reason.rawValue, [], ReasonDescriptions.of(reason))
    }
    page.add("## BGPPeer conditions")
    page.addEntry(
      BGPPeer.sessionsCondition,
      [
        "reason: "
          + SessionSummary.Reason.allCases.map { "`\($0.rawValue)`" }.joined(separator: " or ")
      ],
      """
      True while all sessions that the speakers report are established. The message is the count, such as `2/3`. A session \
      on a node that is not ready counts as down. The condition is absent with frr-k8s and with upstream's speakers.
      """)
    page.add("## ConfigurationState conditions")
    page.add(
      "The controller and each speaker set these conditions on their own ConfigurationState.")
    for condition in ReasonDescriptions.configurationState {
      page.addEntry(
        condition.type,
        ["reason: " + condition.reasons.map { "`\($0)`" }.joined(separator: " or ")], condition.text
      )
    }
    page.add("## Pod conditions")
    page.add(
      """
      If it marks the Pods of failed nodes, the controller sets the `Ready` condition of a Service's replicas on such a node to `False`, \
      with the reason `NodeFailure`. See [Failover](../operations/failover.md).
      """)
  }
}
