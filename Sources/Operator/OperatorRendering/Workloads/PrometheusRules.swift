package import KubernetesAPI

/// Renders the `metallb` PrometheusRule. Alerts that also exist in upstream's chart have the same names.
package enum PrometheusRules {
  /// The names of all alerts, including those that some installations omit.
  static var alertNames: [String] {
    let options = OperatorEnvironment.AlertOptions()
    let rules =
      configurationRules + controllerRules(options, isUpstream: false) + speakerRules(options)
      + componentRules(namespace: "")
    return rules.map(\.name)
  }

  /// Returns the content of a Prometheus rule file, which is also the `spec` of a PrometheusRule.
  package static func ruleFile(_ input: RenderingInput) -> JSONValue {
    let options = input.environment.alerts
    let rules =
      configurationRules
      + controllerRules(options, isUpstream: input.environment.images.areUpstreamImages)
      + (input.runsSpeakers ? speakerRules(options) : [])
      + componentRules(namespace: input.namespace)
    let alerts = rules.filter { !options.disabled.contains($0.name) }
      .map { $0.render(runbooksURL: input.environment.runbooksURL) }
    return ["groups": [["name": "metallb.rules", "rules": .array(alerts)]]]
  }

  static func render(_ input: RenderingInput) -> RenderedObject {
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
        "spec": ruleFile(input),
      ])
  }

  private struct Rule {
    var name: String
    var expression: String
    var severity = "warning"
    /// How long the condition must hold before the alert fires, as a Prometheus duration.
    var duration = "1m"
    var summary: String
    /// The alert's description, which includes a command to run for more information.
    var description: String

    func render(runbooksURL: String) -> JSONValue {
      var rule: JSONObject = ["alert": .string(name), "expr": .string(expression)]
      rule["for"] = .string(duration)
      rule["labels"] = ["severity": .string(severity)]
      rule["annotations"] = [
        "description": .string(description),
        "runbook_url": .string("\(runbooksURL)#\(name.lowercased())"),
        "summary": .string(summary),
      ]
      return .object(rule)
    }
  }

  /// A series that exists for every controller and speaker that Prometheus scrapes.
  private static let loaded = "metallb_k8s_client_config_loaded_bool"
  private static let speakerLoaded = #"\#(loaded){pod=~".*speaker.*"}"#
  private static let controllerLoaded = #"\#(loaded){pod=~".*controller.*"}"#

  /// Returns a label matcher that excludes the pools whose names match a regular expression. It is empty for `nil`.
  private static func matcher(excluding pools: String?) -> String {
    // A raw string needs no escaping, and no pool has a backtick in its name.
    pools.map { "pool!~`\($0)`" } ?? ""
  }

  private static func selector(_ metric: String, _ matchers: String...) -> String {
    let list = matchers.filter { !$0.isEmpty }.joined(separator: ",")
    return list.isEmpty ? metric : "\(metric){\(list)}"
  }

  private static let configurationRules = [
    Rule(
      name: "MetalLBStaleConfig", expression: "metallb_k8s_client_config_stale_bool == 1",
      summary: "{{ $labels.pod }} is using a stale configuration",
      description: """
        The latest configuration is invalid. To find the invalid object and the error, run: \
        metallb status
        """),
    // A standby controller loads no configuration.
    Rule(
      name: "MetalLBConfigNotLoaded",
      expression: "\(loaded) == 0 unless (\(controllerLoaded) and on () \(controllerLoaded) == 1)",
      summary: "{{ $labels.pod }} has not loaded its configuration",
      description: """
        The Pod cannot assign or announce addresses until it has loaded a configuration. For \
        details, run: metallb status
        """),
  ]

  /// Returns an expression for the percentage of each pool that is in use.
  ///
  /// The fuller IP family counts, because free IPv6 addresses would hide a lack of IPv4 addresses. A single address is
  /// meant to be in use, so it is ignored.
  private static func poolUsage(excluding pools: String?, isUpstream: Bool) -> String {
    func ratio(_ prefix: String) -> String {
      let inUse = selector(
        "metallb_allocator_\(prefix)addresses_in_use_total", matcher(excluding: pools))
      return "\(inUse) / (metallb_allocator_\(prefix)addresses_total > 1)"
    }
    // Older upstream controllers have no metrics per family. The added label makes `or` keep both series.
    let ratios =
      isUpstream
      ? ratio("")
      : #"\#(ratio("ipv4_")) or label_replace(\#(ratio("ipv6_")), "family", "IPv6", "", "")"#
    return "100 * max by (pool) (\(ratios))"
  }

  /// Returns the pool alerts, most severe first. Prometheus evaluates them in order, so each alert can suppress the
  /// following ones.
  private static func poolRules(_ options: OperatorEnvironment.AlertOptions, isUpstream: Bool)
    -> [Rule]
  {
    var rules = [
      Rule(
        name: "MetalLBAddressPoolExhausted",
        expression:
          "\(poolUsage(excluding: options.exhaustedExcludedPools, isUpstream: isUpstream)) >= 100",
        severity: "critical", summary: "Address pool {{ $labels.pool }} is exhausted",
        description: """
          New Services cannot get an address from this pool. To list the Services that use it, \
          run: metallb status pools {{ $labels.pool }}
          """)
    ]
    let usage = poolUsage(excluding: options.usageExcludedPools, isUpstream: isUpstream)
    for percent in [95, 85, 75] {
      let moreSevere = rules.map(\.name).joined(separator: "|")
      rules.append(
        Rule(
          name: "MetalLBAddressPoolUsage\(percent)Percent",
          expression:
            #"\#(usage) > \#(percent) unless on (pool) ALERTS{alertstate="firing",alertname=~"\#(moreSevere)"}"#,
          severity: percent == 95 ? "critical" : "warning",
          summary: "Address pool {{ $labels.pool }} is more than \(percent)% full",
          description: """
            Add addresses to the pool before it is exhausted. To list the Services that use it, \
            run: metallb status pools {{ $labels.pool }}
            """))
    }
    return rules
  }

  private static func controllerRules(_ options: OperatorEnvironment.AlertOptions, isUpstream: Bool)
    -> [Rule]
  {
    poolRules(options, isUpstream: isUpstream) + [
      // The controller's count works without speakers, and the speakers' count works without a controller.
      Rule(
        name: "MetalLBServiceWaiting",
        expression:
          #"max(metallb_allocator_services_waiting or metallb_speaker_services{state="waiting"}) > 0"#,
        duration: "5m", summary: "{{ $value }} Services are waiting for an address",
        description: """
          The controller has not assigned an address to these Services. To list the Services and the \
          causes, run: metallb status --problems
          """),
      Rule(
        name: "MetalLBControllerAbsent", expression: "absent(\(controllerLoaded))",
        severity: "critical", duration: "10m",
        summary: "The MetalLB controller is down or is not being scraped",
        description: """
          While the controller is down, new Services do not get an address. Existing Services \
          keep working. For details, run: metallb status
          """),
    ]
  }

  private static func speakerRules(_ options: OperatorEnvironment.AlertOptions) -> [Rule] {
    let unannounced = selector(
      "metallb_speaker_services", #"state="unannounced""#,
      matcher(excluding: options.notAnnouncedExcludedPools))
    return [
      // All scrapes fail while the API server restarts, so the alert waits longer if the controller is also absent.
      Rule(
        name: "MetalLBSpeakersAbsent",
        expression:
          "absent(\(speakerLoaded)) and on () (\(controllerLoaded) or absent_over_time(\(speakerLoaded)[10m]))",
        severity: "critical", duration: "3m",
        summary: "All MetalLB speakers are down or are not being scraped",
        description: """
          Without speakers, no node announces the addresses of Services. For details, run: \
          metallb status
          """),
      Rule(
        name: "MetalLBServiceNotAnnounced", expression: "max by (pool) (\(unannounced)) > 0",
        duration: "5m", summary: "{{ $value }} Services have an address that no node announces",
        description: """
          These Services have an address, but clients cannot reach it. To list the Services and the \
          causes, run: metallb status --problems
          """),
    ] + layer2Rules + bgpRules
  }

  /// Returns the alerts about the Pods of all components. A rolling update raises none, because it changes Pod names.
  private static func componentRules(namespace: String) -> [Rule] {
    // Other applications have the same metrics, and can share the namespace. A custom scrape job may omit its label.
    func pods(_ pattern: String) -> String { #"{namespace=~"\#(namespace)|",pod=~"\#(pattern)"}"# }
    let allPods = pods("(speaker|frr-k8s|controller-[^-]+)-[^-]+|.*metallb-operator-.+")
    // If all scrapes fail, as they do without the API server, the alerts for the controller and the speakers suffice.
    let whileScrapesWork = "and on () \(loaded)"
    return [
      Rule(
        name: "MetalLBPodDown",
        expression: "min by (pod) (up\(allPods)) == 0 \(whileScrapesWork)", duration: "5m",
        summary: "{{ $labels.pod }} is down or cannot be scraped",
        description: """
          The Pod does not start, its node has failed, or it cannot reach the API server. For details, \
          run: metallb status
          """),
      // The window is long because the kubelet waits up to five minutes between restarts.
      Rule(
        name: "MetalLBPodRestarting",
        expression:
          "max by (pod) (changes(process_start_time_seconds\(allPods)[30m])) >= 3 and on (pod) up\(allPods)",
        summary: "{{ $labels.pod }} restarted {{ $value }} times in 30 minutes",
        description: """
          The Pod is crashing, running out of memory or failing its liveness probe. For details, \
          run: metallb status
          """),
      Rule(
        name: "MetalLBOperatorAbsent",
        expression: "absent(metallb_operator_leader_bool == 1) \(whileScrapesWork)", duration: "5m",
        summary: "The MetalLB operator is down or is not being scraped",
        description: """
          Changes to the MetalLB resource and to AddressPools are not applied. Existing Services keep \
          working. For details, run: metallb status
          """),
      Rule(
        name: "MetalLBWebhookServerAbsent",
        expression: "absent(up\(pods(".*metallb-operator-webhook-.+"))) \(whileScrapesWork)",
        duration: "5m", summary: "The MetalLB webhook server has no Pod or is not being scraped",
        description: """
          Changes to the configuration cannot be validated. Existing Services keep working. For \
          details, run: metallb status
          """),
      Rule(
        name: "MetalLBInstallationDegraded",
        expression:
          #"max(metallb_operator_degraded_bool) == 1 unless on () ALERTS{alertname=~"MetalLB(Controller|Speakers)Absent"}"#,
        duration: "5m", summary: "The MetalLB resource is degraded",
        description: """
          The installation does not match the MetalLB resource. To see the reason, run: \
          metallb status
          """),
    ]
  }

  private static let conflicts = #"metallb_layer2_conflicts_total{claimant="other"}"#
  private static let failovers = #"metallb_layer2_takeovers_total{cause="death"}"#

  private static let layer2Rules = [
    Rule(
      name: "MetalLBSplitBrain",
      expression:
        "count by (ip) (count by (ip, node) (metallb_speaker_announced{protocol=\"layer2\"} == 1)) > 1",
      severity: "critical", summary: "{{ $value }} nodes are announcing {{ $labels.ip }}",
      description: """
        More than one node is announcing the same layer 2 address, which makes client \
        connections unstable. To see the nodes, run: metallb explain {{ $labels.ip }}
        """
    ),
    // A conflict is harmless if the controller has assigned another address instead. A requested address stays
    // assigned, but is not announced, and its conflict is counted again every 30 seconds.
    Rule(
      name: "MetalLBAddressConflict",
      expression:
        "\(increase(of: conflicts, over: "10m")) > 0 and on (ip) (metallb_speaker_announced or changes(\(conflicts)[10m]) > 1)",
      severity: "critical", summary: "Another host is using {{ $labels.ip }}",
      description: """
        A device outside the cluster is claiming this address. To find its MAC address, run: \
        metallb explain {{ $labels.ip }}
        """
    ),
    // Other moves are a normal result of drains and rollouts.
    Rule(
      name: "MetalLBAddressFlapping", expression: "\(increase(of: failovers, over: "30m")) >= 3",
      summary: "{{ $labels.ip }} failed over {{ $value | humanize }} times in 30 minutes",
      description: """
        Each move can reset open connections. To see when and why the address moved, run: \
        metallb explain {{ $labels.ip }}
        """
    ),
    Rule(
      name: "MetalLBSpeakersDisagree",
      expression:
        "min(metallb_memberlist_members) < count(count by (pod) (metallb_memberlist_members))",
      duration: "2m", summary: "Some speakers cannot reach each other",
      description: """
        Allow TCP and UDP traffic between nodes on the memberlist port (7946 by default). \
        For details, run: metallb status nodes
        """),
  ]

  /// Returns an expression for a counter's increase by address.
  ///
  /// A series appears with its first increment, which `increase` cannot see. The expression therefore counts a series
  /// in full if it was missing from a successful scrape of its Pod during the window.
  private static func increase(of counter: String, over window: String) -> String {
    let isNew =
      "count_over_time(\(counter)[\(window)]) < ignoring (ip, cause, claimant) group_left () count_over_time(\(loaded)[\(window)])"
    return "sum by (ip) (\(counter) and \(isNew) or increase(\(counter)[\(window)]))"
  }

  private static let bgpRules = [
    Rule(
      name: "MetalLBBGPSessionDown", expression: "metallb_bgp_session_up == 0",
      severity: "critical",
      summary: "BGP session between {{ $labels.pod }} and {{ $labels.peer }} is down",
      description: "To see why the session is down, run: metallb peers"),
    Rule(
      name: "MetalLBRouterLost", expression: "max by (peer) (metallb_bgp_session_up) == 0",
      severity: "critical", summary: "All BGP sessions with {{ $labels.peer }} are down",
      description: "To see why the session is down on each node, run: metallb peers"),
    Rule(
      name: "MetalLBBGPRoutesNotSent", expression: "metallb_bgp_unsent_families > 0",
      duration: "5m",
      summary: "{{ $labels.pod }} cannot send its IPv4 or IPv6 routes to a peer",
      description: "To see the peer and the cause, run: metallb status --problems"),
    Rule(
      name: "MetalLBBFDSessionDown", expression: "metallb_bfd_session_up == 0",
      summary: "BFD session between {{ $labels.pod }} and {{ $labels.peer }} is down",
      description: "To see why the session is down, run: metallb peers"),
  ]
}
