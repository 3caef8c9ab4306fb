import KubernetesAPI

/// Renders the `metallb` PrometheusRule. Alerts that also exist in upstream's chart have the same names.
enum PrometheusRules {
  static func render(_ input: RenderingInput) -> RenderedObject {
    let alerts = rules.map { $0.render(runbooksURL: input.environment.runbooksURL) }
    let labels = ObjectLabels.object(ComponentName.controller)
      .merging(input.environment.prometheusRuleLabels) { $1 }
    return RenderedObject(
      Monitors.prometheusRule,
      [
        "metadata": [
          "name": "metallb",
          "namespace": .string(input.namespace),
          "labels": .strings(labels),
        ],
        "spec": ["groups": [["name": "metallb.rules", "rules": .array(alerts)]]],
      ])
  }

  private struct Rule {
    var name: String
    var expression: String
    var severity = "warning"
    /// How long the condition must hold before the alert fires, as a Prometheus duration. If `nil`, the alert fires
    /// immediately.
    var duration: String? = "1m"
    var summary: String
    /// The alert's description, which includes a command to run for more information.
    var description: String

    func render(runbooksURL: String) -> JSONValue {
      var rule: JSONObject = ["alert": .string(name), "expr": .string(expression)]
      rule["for"] = duration.map { .string($0) }
      rule["labels"] = ["severity": .string(severity)]
      rule["annotations"] = [
        "description": .string(description),
        "runbook_url": .string("\(runbooksURL)#\(name.lowercased())"),
        "summary": .string(summary),
      ]
      return .object(rule)
    }
  }

  private static let rules = configurationRules + poolRules + layer2Rules + serviceRules + bgpRules

  private static let configurationRules = [
    Rule(
      name: "MetalLBStaleConfig", expression: "metallb_k8s_client_config_stale_bool == 1",
      summary: "{{ $labels.pod }} is using a stale configuration",
      description: """
        The latest configuration is invalid. To find the invalid object and the error, run: \
        kubectl metallb status
        """),
    Rule(
      name: "MetalLBConfigNotLoaded", expression: "metallb_k8s_client_config_loaded_bool == 0",
      summary: "{{ $labels.pod }} has not loaded its configuration",
      description: """
        The Pod cannot assign or announce addresses until it has loaded a configuration. For \
        details, run: kubectl metallb status
        """),
  ]

  /// The PromQL expression for the number of addresses in use per pool. During a rollout, two controllers report the
  /// same pool, so the larger value is used.
  private static let addressesInUse = "max by (pool) (metallb_allocator_addresses_in_use_total)"
  private static let totalAddresses = "max by (pool) (metallb_allocator_addresses_total)"

  private static let poolRules =
    [
      Rule(
        name: "MetalLBAddressPoolExhausted", expression: "\(addressesInUse) >= \(totalAddresses)",
        severity: "critical", summary: "Address pool {{ $labels.pool }} is exhausted",
        description: """
          New Services cannot get an address from this pool. To list the Services that use it, \
          run: kubectl metallb status pools {{ $labels.pool }}
          """)
    ]
    + [75, 85, 95].map { percent in
      Rule(
        name: "MetalLBAddressPoolUsage\(percent)Percent",
        expression: "(\(addressesInUse) / \(totalAddresses)) * 100 > \(percent)",
        severity: percent == 95 ? "critical" : "warning",
        summary: "Address pool {{ $labels.pool }} is more than \(percent)% full",
        description: """
          Add addresses to the pool before it is exhausted. To list the Services that use it, \
          run: kubectl metallb status pools {{ $labels.pool }}
          """)
    }

  private static let layer2Rules = [
    Rule(
      name: "MetalLBSplitBrain",
      expression:
        "count by (ip) (count by (ip, node) (metallb_speaker_announced{protocol=\"layer2\"} == 1)) > 1",
      severity: "critical", summary: "{{ $value }} nodes are announcing {{ $labels.ip }}",
      description: """
        More than one node is announcing the same layer 2 address, which makes client \
        connections unstable. To see the nodes, run: kubectl metallb explain {{ $labels.ip }}
        """
    ),
    Rule(
      name: "MetalLBAddressConflict",
      expression:
        "\(increaseExpression(for: "metallb_layer2_conflicts_total{claimant=\"other\"}")) > 0",
      severity: "critical", duration: nil, summary: "Another host is using {{ $labels.ip }}",
      description: """
        A device outside the cluster is claiming this address. To find its MAC address, run: \
        kubectl metallb explain {{ $labels.ip }}
        """
    ),
    Rule(
      name: "MetalLBAddressFlapping",
      expression: "sum by (ip) (increase(metallb_layer2_takeovers_total[30m])) > 5", duration: nil,
      summary: "{{ $labels.ip }} moved between nodes {{ $value | humanize }} times in 30 minutes",
      description: """
        Each move can reset open connections. To see when and why the address moved, run: \
        kubectl metallb explain {{ $labels.ip }}
        """
    ),
    Rule(
      name: "MetalLBSpeakersDisagree",
      expression: "max(metallb_memberlist_members) > min(metallb_memberlist_members)",
      duration: "2m", summary: "Speakers report different memberlist sizes",
      description: """
        Some speakers cannot reach each other. Allow TCP and UDP traffic between nodes on the \
        memberlist port (7946 by default). For details, run: kubectl metallb status nodes
        """),
  ]

  /// Returns a PromQL expression for a counter's increase over ten minutes, by address. The expression also counts
  /// new series, because `increase` misses the first increment of a series.
  private static func increaseExpression(for counter: String) -> String {
    "sum by (ip) (increase(\(counter)[10m]) > 0 or (\(counter) unless \(counter) offset 10m))"
  }

  private static let serviceRules = [
    Rule(
      name: "MetalLBServiceNotAnnounced",
      expression: "max by (state) (metallb_speaker_services{state=\"unannounced\"}) > 0",
      duration: "5m", summary: "{{ $value }} Services are not announced by any node",
      description: """
        These Services have an address, but clients cannot reach it. To list the Services and the \
        causes, run: kubectl metallb status --problems
        """),
    Rule(
      name: "MetalLBServiceWaiting",
      expression: "max by (state) (metallb_speaker_services{state=\"waiting\"}) > 0",
      duration: "5m", summary: "{{ $value }} Services are waiting for an address",
      description: """
        The controller has not assigned an address to these Services. To list the Services and the \
        causes, run: kubectl metallb status --problems
        """),
    Rule(
      name: "MetalLBControllerAbsent",
      expression: "absent(metallb_k8s_client_config_loaded_bool{pod=~\".*controller.*\"})",
      severity: "critical", duration: "10m",
      summary: "The MetalLB controller is down or is not being scraped",
      description: """
        While the controller is down, new Services do not get an address. Existing Services \
        keep working. For details, run: kubectl metallb status
        """
    ),
  ]

  private static let bgpRules = [
    Rule(
      name: "MetalLBBGPSessionDown", expression: "metallb_bgp_session_up == 0",
      severity: "critical",
      summary: "BGP session between {{ $labels.pod }} and {{ $labels.peer }} is down",
      description: "To see why the session is down, run: kubectl metallb peers"),
    Rule(
      name: "MetalLBRouterLost", expression: "max by (peer) (metallb_bgp_session_up) == 0",
      severity: "critical", summary: "All BGP sessions with {{ $labels.peer }} are down",
      description: "To see why the session is down on each node, run: kubectl metallb peers"),
    Rule(
      name: "MetalLBBFDSessionDown", expression: "metallb_bfd_session_up == 0",
      summary: "BFD session between {{ $labels.pod }} and {{ $labels.peer }} is down",
      description: "To see why the session is down, run: kubectl metallb peers"),
  ]
}
