import KubernetesAPI

/// The PrometheusRule `metallb`: alerts with the names of upstream's chart.
enum PrometheusRules {
  static func render(_ input: RenderingInput) -> RenderedObject {
    RenderedObject(
      Monitors.prometheusRule,
      [
        "metadata": [
          "name": "metallb",
          "namespace": .string(input.namespace),
          "labels": .strings(ObjectLabel.object(ComponentName.controller)),
        ],
        "spec": ["groups": [["name": "metallb.rules", "rules": .array(rules.map(\.value))]]],
      ])
  }

  private struct Rule {
    var name: String
    var expression: String
    var severity = "warning"
    /// The time for which the condition has to hold, in the notation of Prometheus. Nil fires at once.
    var duration: String? = "1m"
    var summary: String
    /// More details, and the command that shows the rest.
    var description: String

    var value: JSONValue {
      var rule: JSONObject = ["alert": .string(name), "expr": .string(expression)]
      rule["for"] = duration.map { .string($0) }
      rule["labels"] = ["severity": .string(severity)]
      rule["annotations"] = [
        "description": .string(description), "summary": .string(summary),
      ]
      return .object(rule)
    }
  }

  private static let rules = configuration + pools + layer2 + services + bgp

  private static let configuration = [
    Rule(
      name: "MetalLBStaleConfig", expression: "metallb_k8s_client_config_stale_bool == 1",
      summary:
        "{{ $labels.pod }} works with an older configuration, because the newest one is invalid",
      description: "Which object is at fault, and what is wrong with it: kubectl metallb status"),
    Rule(
      name: "MetalLBConfigNotLoaded", expression: "metallb_k8s_client_config_loaded_bool == 0",
      summary: "{{ $labels.pod }} has not loaded a configuration yet",
      description: "Nothing is assigned or announced before that. See: kubectl metallb status"),
  ]

  /// During a rollout, two controllers report the same pool: the larger value counts.
  private static let used = "max by (pool) (metallb_allocator_addresses_in_use_total)"
  private static let total = "max by (pool) (metallb_allocator_addresses_total)"

  private static let pools =
    [
      Rule(
        name: "MetalLBAddressPoolExhausted", expression: "\(used) >= \(total)",
        severity: "critical", summary: "every address of pool {{ $labels.pool }} is in use",
        description: "The services that have them: kubectl metallb status pools {{ $labels.pool }}")
    ]
    + [75, 85, 95].map { percent in
      Rule(
        name: "MetalLBAddressPoolUsage\(percent)Percent",
        expression: "(\(used) / \(total)) * 100 > \(percent)",
        severity: percent == 95 ? "critical" : "warning",
        summary: "more than \(percent) percent of pool {{ $labels.pool }} are in use",
        description: "The services that have them: kubectl metallb status pools {{ $labels.pool }}")
    }

  private static let layer2 = [
    Rule(
      name: "MetalLBSplitBrain",
      expression:
        "count by (ip) (count by (ip, node) (metallb_speaker_announced{protocol=\"layer2\"} == 1)) > 1",
      severity: "critical", summary: "{{ $value }} nodes announce {{ $labels.ip }}",
      description:
        "Clients reach either node. See both nodes: kubectl metallb explain {{ $labels.ip }}"
    ),
    Rule(
      name: "MetalLBAddressConflict",
      expression: "\(appeared("metallb_layer2_conflicts_total{claimant=\"other\"}")) > 0",
      severity: "critical", duration: nil, summary: "another host uses {{ $labels.ip }}",
      description:
        "A device that is no node of the cluster claims the address. Its MAC: kubectl metallb explain {{ $labels.ip }}"
    ),
    Rule(
      name: "MetalLBAddressUnanswered",
      expression: "\(appeared("metallb_layer2_unanswered_total")) > 1", severity: "critical",
      duration: nil, summary: "no node answers for {{ $labels.ip }}",
      description:
        "A node announces the address, and another node does not hear it. Find the broken link: kubectl metallb explain {{ $labels.ip }}"
    ),
    Rule(
      name: "MetalLBAddressFlapping",
      expression: "sum by (ip) (increase(metallb_layer2_takeovers_total[30m])) > 5", duration: nil,
      summary: "{{ $labels.ip }} moved {{ $value | humanize }} times in half an hour",
      description:
        "Every move breaks open connections. See when and why: kubectl metallb explain {{ $labels.ip }}"
    ),
    Rule(
      name: "MetalLBSpeakersDisagree",
      expression: "max(metallb_memberlist_members) > min(metallb_memberlist_members)",
      duration: "2m", summary: "speakers do not see the same members",
      description:
        "Some speakers cannot reach each other: open port 7946, TCP and UDP, between the nodes. See: kubectl metallb status nodes"
    ),
  ]

  /// The increase of a counter in ten minutes, by address. A counter that appears with its first event has no increase
  /// yet, so its appearance counts as an increase.
  private static func appeared(_ counter: String) -> String {
    "sum by (ip) (increase(\(counter)[10m]) > 0 or (\(counter) unless \(counter) offset 10m))"
  }

  private static let services = [
    Rule(
      name: "MetalLBServiceNotAnnounced",
      expression: "max by (state) (metallb_speaker_services{state=\"unannounced\"}) > 0",
      duration: "5m", summary: "{{ $value }} services have an address that no node announces",
      description: "Which, and why: kubectl metallb status --problems"),
    Rule(
      name: "MetalLBServiceWaiting",
      expression: "max by (state) (metallb_speaker_services{state=\"waiting\"}) > 0",
      duration: "5m", summary: "{{ $value }} services wait for an address",
      description: "Which, and why: kubectl metallb status --problems"),
    Rule(
      name: "MetalLBControllerAbsent",
      expression: "absent(metallb_k8s_client_config_loaded_bool{pod=~\".*controller.*\"})",
      severity: "critical", duration: "10m", summary: "the controller tells no metrics",
      description:
        "New services get no address while it is down; existing ones keep working. See: kubectl metallb status"
    ),
  ]

  private static let bgp = [
    Rule(
      name: "MetalLBBGPSessionDown", expression: "metallb_bgp_session_up == 0",
      severity: "critical",
      summary: "the BGP session of {{ $labels.pod }} with {{ $labels.peer }} is down",
      description: "The reason: kubectl metallb peers"),
    Rule(
      name: "MetalLBRouterLost", expression: "max by (peer) (metallb_bgp_session_up) == 0",
      severity: "critical", summary: "no node has a BGP session with {{ $labels.peer }}",
      description: "The reason for each node: kubectl metallb peers"),
    Rule(
      name: "MetalLBBFDSessionDown", expression: "metallb_bfd_session_up == 0",
      summary: "the BFD session of {{ $labels.pod }} with {{ $labels.peer }} is down",
      description: "The reason: kubectl metallb peers"),
  ]
}
