import CoreMetrics

/// The HELP text of every metric family that MetalLB exports. Families that also exist upstream use upstream's text.
package enum MetricHelp {
  package static let texts = [
    // All processes
    "process_cpu_seconds_total": "Total user and system CPU time spent in seconds.",
    "process_max_fds": "Maximum number of open file descriptors.",
    "process_open_fds": "Number of open file descriptors.",
    "process_resident_memory_bytes": "Resident memory size in bytes.",
    "process_start_time_seconds": "Start time of the process since unix epoch in seconds.",
    "process_virtual_memory_bytes": "Virtual memory size in bytes.",
    "process_virtual_memory_max_bytes": "Maximum amount of virtual memory available in bytes.",

    // Reconciliation
    "metallb_floating_ip_calls_total": "Number of calls to floating IP hooks, by result.",
    "metallb_k8s_client_updates_total":
      "Number of k8s object updates that have been processed.",
    "metallb_k8s_client_update_errors_total":
      "Number of k8s object updates that failed for some reason.",
    "metallb_k8s_client_config_loaded_bool":
      "1 if the MetalLB configuration was successfully loaded at least once.",
    "metallb_k8s_client_config_stale_bool":
      "1 if running on a stale configuration, because the latest config failed to load.",
    "metallb_node_failure_pods_total":
      "Number of Pods on failed nodes that the controller has marked as not ready.",
    "metallb_operator_degraded_bool":
      "1 if this operator replica reports the MetalLB resource as Degraded, 0 otherwise.",
    "metallb_operator_leader_bool": "1 if this operator replica is the leader, 0 otherwise.",
    "metallb_operator_reconciles_total":
      "Number of operator reconciliations, by target and result.",

    // Address allocation
    "metallb_allocator_services_waiting": "Number of LoadBalancer Services that have no address",
    "metallb_allocator_addresses_total": "Number of usable IP addresses, per pool",
    "metallb_allocator_ipv4_addresses_total": "Number of usable IPv4 addresses, per pool",
    "metallb_allocator_ipv6_addresses_total": "Number of usable IPv6 addresses, per pool",
    "metallb_allocator_addresses_in_use_total": "Number of IP addresses in use, per pool",
    "metallb_allocator_ipv4_addresses_in_use_total": "Number of IPv4 addresses in use, per pool",
    "metallb_allocator_ipv6_addresses_in_use_total": "Number of IPv6 addresses in use, per pool",

    // Layer 2
    "metallb_speaker_announced":
      "Services announced from this node. This is desired state, it does not guarantee that the routing protocols have converged.",
    "metallb_layer2_requests_received": "Number of layer2 requests received for owned IPs",
    "metallb_layer2_responses_sent":
      "Number of layer2 responses sent for owned IPs in response to requests",
    "metallb_layer2_gratuitous_sent":
      "Number of gratuitous layer2 packets sent for owned IPs as a result of failovers",
    "metallb_layer2_frames_ignored_total":
      "Number of ARP and NDP frames that the speaker ignored, by reason",
    "metallb_layer2_failures_total":
      "Number of failed operations on network interfaces. Failed operations are retried.",
    "metallb_layer2_conflicts_total":
      "Number of times another host claimed an IP that this node announces, by IP and claimant (node or other)",
    "metallb_layer2_takeovers_total":
      "Number of times this node took over an IP from another node, by IP and cause",
    "metallb_layer2_failover_seconds":
      "Upper bound of the failover time in seconds, from the last contact with the previous node to this node's first announcement",
    "metallb_handover_forwarded_packets_total":
      "Number of packets that this node has forwarded to another node because it does not hold their connection",
    "metallb_handover_connections":
      "Number of open TCP connections from external clients to load balancer IPs that pass through this node",
    "metallb_speaker_services":
      "Number of LoadBalancer Services in the cluster as observed by this speaker, by state",

    // Gossip
    "metallb_memberlist_members": "Number of alive or suspect speakers, including this speaker",
    "metallb_memberlist_health_score":
      "Memberlist health score of this speaker. 0 is healthy; higher values indicate recent missed probe deadlines.",
    "metallb_memberlist_streams_open": "Number of open gossip TCP connections to other speakers",
    "metallb_memberlist_datagrams_received_total": "Number of gossip datagrams received",
    "metallb_memberlist_datagrams_sent_total": "Number of gossip datagrams sent",
    "metallb_memberlist_datagram_send_failures_total":
      "Number of gossip datagrams that could not be sent",
    "metallb_memberlist_datagram_bytes_received_total":
      "Number of bytes received in gossip datagrams",
    "metallb_memberlist_datagram_bytes_sent_total": "Number of bytes sent in gossip datagrams",
    "metallb_memberlist_streams_rejected_total":
      "Number of gossip TCP connections rejected because the connection limit was reached",
    "metallb_memberlist_unreachable_peers":
      "Number of speakers that gossip cannot reach because they use a different IP family",
    "metallb_memberlist_socket_losses_total":
      "Number of times the gossip TCP socket failed and was reopened",
    "metallb_memberlist_join_failures_total":
      "Number of failed attempts to join the gossip cluster",
    "metallb_memberlist_ignored_total": "Number of gossip messages that were ignored, by reason",

    // BGP
    "metallb_bgp_session_up": "BGP session state (1 is up, 0 is down)",
    "metallb_bgp_announced_prefixes_total":
      "Number of prefixes currently being advertised on the BGP session",
    "metallb_bgp_pending_prefixes_total":
      "Number of prefixes that should be advertised on the BGP session",
    "metallb_bgp_unsent_families":
      "Number of IP families whose routes an established BGP session cannot carry, summed over all sessions",
    "metallb_bgp_opens_sent": "Number of BGP open messages sent",
    "metallb_bgp_opens_received": "Number of BGP open messages received",
    "metallb_bgp_notifications_sent": "Number of BGP notification messages sent",
    "metallb_bgp_updates_total": "Number of BGP UPDATE messages sent",
    "metallb_bgp_updates_total_received": "Number of BGP UPDATE messages received",
    "metallb_bgp_keepalives_sent": "Number of BGP keepalive messages sent",
    "metallb_bgp_keepalives_received": "Number of BGP keepalive messages received",
    "metallb_bgp_route_refresh_sent": "Number of BGP route refresh messages sent",
    "metallb_bgp_total_sent": "Number of total BGP messages sent",
    "metallb_bgp_total_received": "Number of total BGP messages received",

    // BFD
    "metallb_bfd_packets_dropped_total":
      "Number of received BFD packets that were discarded, by reason",
    "metallb_bfd_session_up": "BFD session state (1 is up, 0 is down)",
    "metallb_bfd_control_packet_input": "Number of received BFD control packets",
    "metallb_bfd_control_packet_output": "Number of sent BFD control packets",
    "metallb_bfd_echo_packet_input": "Number of received BFD echo packets",
    "metallb_bfd_echo_packet_output": "Number of sent BFD echo packets",
    "metallb_bfd_session_up_events": "Number of BFD session up events",
    "metallb_bfd_session_down_events": "Number of BFD session down events",
    "metallb_bfd_zebra_notifications": "Number of BFD zebra notifications",
  ]
}

extension PrometheusRegistry {
  /// Returns a registry that is preloaded with ``MetricHelp``.
  package static func withHelpTexts() -> PrometheusRegistry {
    let registry = PrometheusRegistry()
    for (name, help) in MetricHelp.texts { registry.describe(name, help: help) }
    return registry
  }

  /// Renders values without labels that were read for one scrape. A name that ends in `_total` is a counter.
  package static func render(_ values: [String: Double]) -> String {
    let registry = withHelpTexts()
    for (name, value) in values {
      if name.hasSuffix("_total") {
        registry.makeFloatingPointCounter(label: name, dimensions: []).increment(by: value)
      } else {
        registry.makeMeter(label: name, dimensions: []).set(value)
      }
    }
    return registry.render()
  }
}
