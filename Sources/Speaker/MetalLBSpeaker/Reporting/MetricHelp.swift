import ConfigurationWatch
import FRRControl

extension MetalLBSpeakerService {
  /// The HELP text of every metric family. Families that also exist upstream use upstream's text.
  package static let metricHelp = [ownMetricHelp, ClientMetricHelp.texts, FRRExporter.metricHelp]

  private static let ownMetricHelp = [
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
    "metallb_node_rules_active":
      "Whether a feature that needs rules in this node's kernel works (1) or not (0), by feature and by the reason why it does not",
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
    "metallb_bgp_pending_prefixes_total":
      "Number of prefixes that should be advertised on the BGP session",
    "metallb_bgp_unsent_families":
      "Number of IP families whose routes an established BGP session cannot carry, summed over all sessions",

    // BFD
    "metallb_bfd_packets_dropped_total":
      "Number of received BFD packets that were discarded, by reason",
  ]
}
