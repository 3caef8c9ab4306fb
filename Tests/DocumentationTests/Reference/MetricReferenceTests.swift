import HTTPServing
import MetalLBController
import MetalLBOperator
import MetalLBSpeaker
import Testing

@Suite struct MetricReferenceTests {
  private struct Metric {
    var name: String
    var type: String
    var labels: [String]
    /// Markdown that follows the help text.
    var note: String
  }

  private static func gauge(_ name: String, _ labels: String..., note: String = "") -> Metric {
    Metric(name: "metallb_\(name)", type: "gauge", labels: labels, note: note)
  }

  private static func counter(_ name: String, _ labels: String..., note: String = "") -> Metric {
    Metric(name: "metallb_\(name)", type: "counter", labels: labels, note: note)
  }

  private static let sections: [(title: String, introduction: String, metrics: [Metric])] = [
    (
      "Process",
      "The operator, the webhook server, the controller, the speakers and the `frr-metrics` container export these metrics.",
      [Metric(name: "process_cpu_seconds_total", type: "counter", labels: [], note: "")]
        + [
          "start_time_seconds", "resident_memory_bytes", "virtual_memory_bytes",
          "virtual_memory_max_bytes", "open_fds", "max_fds",
        ].map { Metric(name: "process_\($0)", type: "gauge", labels: [], note: "") }
    ),
    (
      "Configuration", "The controller and the speakers export these metrics.",
      [
        gauge("k8s_client_config_loaded_bool"),
        gauge(
          "k8s_client_config_stale_bool"),
        counter("k8s_client_updates_total"), counter("k8s_client_update_errors_total"),
      ]
    ),
    (
      "Controller",
      "The controller exports these metrics. The pool metrics are gauges, although their names end in `_total`.",
      [
        "addresses", "addresses_in_use", "ipv4_addresses", "ipv4_addresses_in_use",
        "ipv6_addresses", "ipv6_addresses_in_use",
      ]
      .map { gauge("allocator_\($0)_total", "pool") } + [
        gauge("allocator_services_waiting"),
        counter(
          "floating_ip_calls_total", "result",
          note: "The result is `accepted`, `outdated`, or `failed`."),
        counter("node_failure_pods_total"),
        gauge(
          "failover_forecast_seconds", "traffic", "limit",
          note:
            "The leader exports the [forecasts](forecast.md) of `metallb status`. An unknown time has no series, and one without a bound is `+Inf`."
        ),
      ]
    ),
    (
      "Announcements", "Each speaker exports these metrics.",
      [
        gauge(
          "speaker_announced", "service", "protocol", "node", "ip",
          note:
            "The value is always 1, and the series disappears when the node stops announcing the address."
        ),
        gauge(
          "speaker_services", "state", "pool",
          note:
            "The state is `announced`, `waiting` (the Service has no address), `idle` (it has no ready endpoints), or `unannounced` (one of its addresses has no eligible node, no working interface or no BGP session, or is used by another host). The `pool` label is set only for unannounced Services. Every speaker counts all Services, so aggregate this metric with `max` instead of `sum`."
        ),
      ]
    ),
    (
      "Layer 2",
      "Each speaker exports these metrics. A series with an `ip` label appears when its first event is counted, and is removed when no Service has the address anymore.",
      [
        counter("layer2_requests_received", "ip"), counter("layer2_responses_sent", "ip"),
        counter("layer2_gratuitous_sent", "ip"),
        counter(
          "layer2_takeovers_total", "ip", "cause",
          note:
            "The cause is `death`, `shutdown`, `drain`, `configuration` (which includes rebalancing), or `start`. An address that several Services share counts once."
        ),
        Metric(name: "metallb_layer2_failover_seconds", type: "histogram", labels: [], note: ""),
        counter("layer2_conflicts_total", "ip", "claimant"),
        counter("layer2_frames_ignored_total", "reason"), counter("layer2_failures_total"),
      ]
    ),
    (
      "Rules on a node", "Each speaker exports one series for each feature that is enabled.",
      [
        gauge(
          "node_rules_active", "feature", "reason",
          note: "See the [features and reasons](node-rules.md#status).")
      ]
    ),
    (
      "Connection handover",
      "Each speaker exports these metrics unless `connections` is `Reset`.",
      [
        counter("handover_forwarded_packets_total"),
        gauge(
          "handover_connections",
          note:
            "The value is updated every 5 minutes. When the node stops announcing a layer 2 address or its last address, an update follows after 10 seconds, and then at growing intervals."
        ),
      ]
    ),
    (
      "Gossip",
      "Speakers use the memberlist gossip protocol to detect failed nodes. Each speaker exports these metrics.",
      ["members", "health_score", "unreachable_peers", "streams_open"].map {
        gauge("memberlist_\($0)")
      }
        + [
          "streams_rejected", "datagrams_received", "datagrams_sent", "datagram_send_failures",
          "datagram_bytes_received",
          "datagram_bytes_sent", "join_failures", "socket_losses",
        ].map { counter("memberlist_\($0)_total") } + [
          counter("memberlist_ignored_total", "reason")
        ]
    ),
    (
      "BGP",
      """
      With the `native` backend, each speaker exports these metrics, and the `peer` label contains the address and port of \
      the router, such as `2001:db8::1:179`, or the interface of an unnumbered peer. If several peers of a node have the same address and port, for example in different VRFs, their series \
      also have a `peer_name` label with the name of the BGPPeer. \
      With the `frr` backend, the `frr-metrics` container exports them and adds a `vrf` label. frr-k8s exports \
      its own BGP and BFD metrics with the prefix `frrk8s_`.
      """,
      [
        gauge("bgp_session_up", "peer"), gauge("bgp_announced_prefixes_total", "peer"),
        gauge(
          "bgp_unsent_families",
          note:
            "Either the router did not negotiate the family, or the node has no next hop for it. Only the `native` backend detects this."
        ),
        gauge(
          "bgp_pending_prefixes_total", "peer",
          note:
            "This includes the prefixes that are already advertised. Only the `native` backend exports this metric."
        ),
      ]
        + [
          "opens_sent", "opens_received", "updates_total", "updates_total_received",
          "keepalives_sent",
          "keepalives_received", "notifications_sent", "route_refresh_sent", "total_sent",
          "total_received",
        ].map { counter("bgp_\($0)", "peer") }
    ),
    (
      "BFD",
      "The component that exports the BGP metrics also exports these metrics for peers that use BFD. The `peer` label has no port.",
      [gauge("bfd_session_up", "peer", "vrf")]
        + [
          "session_up_events", "session_down_events", "control_packet_input",
          "control_packet_output",
          "echo_packet_input", "echo_packet_output",
        ].map { counter("bfd_\($0)", "peer", "vrf") } + [
          counter(
            "bfd_zebra_notifications", "peer", "vrf",
            note:
              "With the `native` backend, this counts the state changes that BFD reports to BGP."),
          counter(
            "bfd_packets_dropped_total", "reason",
            note: "Only the `native` backend exports this metric."),
        ]
    ),
    (
      "Operator", "The operator exports these metrics.",
      [
        gauge("operator_leader_bool"),
        gauge("operator_degraded_bool", note: "The reason `NodesNotReady` is not counted."),
        counter(
          "operator_reconciles_total", "reconciler", "result",
          note:
            "The `reconciler` label is `installation`, `addresspools`, `conflicts`, `statuses`, or `ignored` (a resource with the wrong name or namespace). The result is `success` or `error`."
        ),
      ]
    ),
  ]

  /// Descriptions for metrics whose help text cannot be improved because it must match upstream's. All other metrics
  /// are described by their help text.
  private static let descriptionOverrides = [
    "metallb_k8s_client_config_stale_bool":
      "1 while at least one configuration resource that affects this component is invalid, and 0 otherwise.",
    "metallb_k8s_client_updates_total":
      "Number of Kubernetes object updates that the component has processed.",
    "metallb_k8s_client_update_errors_total":
      "Number of Kubernetes object updates that the component failed to process.",
    "metallb_speaker_announced":
      "Addresses that this node announces. A series does not guarantee that routers have accepted the route.",
    "metallb_layer2_requests_received":
      "Number of ARP and NDP requests received for an address that this node announces.",
    "metallb_layer2_responses_sent":
      "Number of ARP and NDP replies sent for an address that this node announces.",
    "metallb_layer2_gratuitous_sent":
      "Number of ARP and NDP packets sent to announce an address without a request.",
    "metallb_bgp_total_sent": "Number of BGP messages of all types sent.",
    "metallb_bgp_total_received": "Number of BGP messages of all types received.",
  ]

  private static let metrics = sections.flatMap(\.metrics)
  private static let help =
    (MetalLBControllerService.metricHelp + MetalLBSpeakerService.metricHelp
    + [Operator.metricHelp, ProcessMetrics.help]).reduce(into: [String: String]()) {
      $0.merge($1) { first, _ in first }
    }

  @Test func `Every metric in the source code is described, with its type`() throws {
    #expect(Self.metrics.map(\.name).sorted() == Self.help.keys.sorted())
    let types = ["Counter": "counter", "Gauge": "gauge", "Timer": "histogram"]
    var found = 0
    for file in try SourceFile.all(containing: "\"metallb_") {
      // A string literal may be just a prefix that several metric names share.
      for name in file.captures(/"(metallb_\w+)/) {
        #expect(Self.metrics.contains { $0.name.hasPrefix(name) }, "\(file.name): \(name)")
      }
      // These files build names from a prefix and a short name.
      if file.text.contains("_\\(name)") {
        for name in file.captures(/\("([a-z0-9]+_[a-z0-9_]+)"[,)]/) {
          #expect(Self.metrics.contains { $0.name.contains(name) }, "\(file.name): \(name)")
        }
      }
      for match in file.text.matches(of: /(Counter|Gauge|Timer)\(\s*label: "(\w+)"/) {
        found += 1
        let metric = Self.metrics.first { $0.name == match.output.2 }
        #expect(metric?.type == types[String(match.output.1)], "\(match.output.2)")
      }
    }
    #expect(found > 20)
  }

  @Test func `The metric reference is up to date`() throws {
    var page = ReferencePage(title: "Metrics")
    page.add(
      """
      MetalLB exports metrics in the Prometheus text format over HTTPS at `/metrics`, by default on port 9120. \
      To collect them and to install the alerts and the dashboard, see [Monitoring](../operations/monitoring.md).
      """)
    for section in Self.sections {
      page.add("## \(section.title)")
      page.add(section.introduction)
      for metric in section.metrics {
        let help = ReferencePage.markdown(
          try #require(Self.descriptionOverrides[metric.name] ?? Self.help[metric.name]))
        let labels = metric.labels.map { "`\($0)`" }.joined(separator: ", ")
        let facts =
          labels.isEmpty
          ? metric.type : "\(metric.type); label\(metric.labels.count > 1 ? "s" : ""): \(labels)"
        let sentences = [help.hasSuffix(".") ? help : "\(help).", metric.note]
        page.addEntry(metric.name, [facts], sentences.filter { !$0.isEmpty }.joined(separator: " "))
      }
    }
    try page.expectUpToDate(named: "metrics.md")
  }
}
