rule_files: [rules.yaml]
evaluation_interval: 30s
tests:
- name: two nodes with one address, and two services that share one on one node
  interval: 30s
  input_series:
  - series: 'metallb_speaker_announced{ip="192.0.2.10",node="n1",protocol="layer2",service="shop/web"}'
    values: '1x20'
  - series: 'metallb_speaker_announced{ip="192.0.2.10",node="n2",protocol="layer2",service="shop/web"}'
    values: '_ _ _ _ 1x16'
  - series: 'metallb_speaker_announced{ip="192.0.2.11",node="n1",protocol="layer2",service="shop/a"}'
    values: '1x20'
  - series: 'metallb_speaker_announced{ip="192.0.2.11",node="n1",protocol="layer2",service="shop/b"}'
    values: '1x20'
  alert_rule_test:
  - {alertname: MetalLBSplitBrain, eval_time: 2m, exp_alerts: []}
  - alertname: MetalLBSplitBrain
    eval_time: 5m
    exp_alerts:
    - exp_labels: {severity: critical, ip: 192.0.2.10}
      exp_annotations:
        summary: "2 nodes are announcing 192.0.2.10"
- name: a move from one node to the other is no split brain
  interval: 30s
  input_series:
  - series: 'metallb_speaker_announced{ip="192.0.2.10",node="n1",protocol="layer2",service="shop/web"}'
    values: '1 1 1 1 stale'
  - series: 'metallb_speaker_announced{ip="192.0.2.10",node="n2",protocol="layer2",service="shop/web"}'
    values: '_ _ _ 1x16'
  alert_rule_test:
  - {alertname: MetalLBSplitBrain, eval_time: 2m, exp_alerts: []}
  - {alertname: MetalLBSplitBrain, eval_time: 5m, exp_alerts: []}
- name: the first claim of another host counts, though its counter is new; claims of nodes do not
  interval: 30s
  input_series:
  - series: 'metallb_layer2_conflicts_total{ip="192.0.2.10",claimant="other",pod="s1"}'
    values: '_x20 1x60'
  - series: 'metallb_layer2_conflicts_total{ip="192.0.2.11",claimant="node",pod="s1"}'
    values: '_x20 1x60'
  # The controller has replaced this address.
  - {series: 'metallb_layer2_conflicts_total{ip="192.0.2.12",claimant="other",pod="s1"}', values: '_x20 1x60'}
  # This claim is older than the first scrape of its Pod, and some later scrapes fail.
  - {series: 'metallb_layer2_conflicts_total{ip="192.0.2.11",claimant="other",pod="s2"}', values: '_x21 1x20 stale _x15 1x30'}
  - {series: 'metallb_speaker_announced{ip="192.0.2.10"}', values: '1x80'}
  - {series: 'metallb_speaker_announced{ip="192.0.2.11"}', values: '1x80'}
  - {series: 'metallb_k8s_client_config_loaded_bool{pod="s1"}', values: '1x80'}
  - {series: 'metallb_k8s_client_config_loaded_bool{pod="s2"}', values: '_x21 1x20 stale _x15 1x30'}
  alert_rule_test:
  - {alertname: MetalLBAddressConflict, eval_time: 9m, exp_alerts: []}
  - alertname: MetalLBAddressConflict
    eval_time: 12m
    exp_alerts:
    - exp_labels: {severity: critical, ip: 192.0.2.10}
      exp_annotations:
        summary: "Another host is using 192.0.2.10"
  - {alertname: MetalLBAddressConflict, eval_time: 35m, exp_alerts: []}
- name: a router that one node lost, and one that all lost
  interval: 30s
  input_series:
  - {series: 'metallb_bgp_session_up{peer="10.0.0.1:179",pod="s1"}', values: '0x20'}
  - {series: 'metallb_bgp_session_up{peer="10.0.0.1:179",pod="s2"}', values: '1x20'}
  - {series: 'metallb_bgp_session_up{peer="10.0.0.2:179",pod="s1"}', values: '0x20'}
  - {series: 'metallb_bgp_session_up{peer="10.0.0.2:179",pod="s2"}', values: '0x20'}
  - {series: 'metallb_bgp_session_up{peer="eth1",pod="s1"}', values: '0x20'}
  - {series: 'metallb_bgp_session_up{peer="eth1",pod="s2"}', values: '1x20'}
  - {series: 'metallb_bgp_session_up{peer="eth2",pod="s1"}', values: '0x20'}
  - {series: 'metallb_bgp_session_up{peer="eth2",pod="s2"}', values: '0x20'}
  alert_rule_test:
  - alertname: MetalLBRouterLost
    eval_time: 5m
    exp_alerts:
    - exp_labels: {severity: critical, peer: "10.0.0.2:179"}
      exp_annotations:
        summary: "All BGP sessions with 10.0.0.2:179 are down"
    - exp_labels: {severity: critical, peer: eth2}
      exp_annotations:
        summary: "All BGP sessions with eth2 are down"
- name: members
  interval: 30s
  input_series:
  - {series: 'metallb_memberlist_members{pod="s1"}', values: '2x4 1x16'}
  - {series: 'metallb_memberlist_members{pod="s2"}', values: '2x4 1x16'}
  alert_rule_test:
  - {alertname: MetalLBSpeakersDisagree, eval_time: 2m, exp_alerts: []}
  - alertname: MetalLBSpeakersDisagree
    eval_time: 8m
    exp_alerts:
    - exp_labels: {severity: warning}
      exp_annotations:
        summary: "Some speakers cannot reach each other"
- name: the controller is gone for more than ten minutes
  interval: 1m
  input_series:
  - {series: 'metallb_k8s_client_config_loaded_bool{pod="controller-abc"}', values: '1x3 stale'}
  - {series: 'metallb_k8s_client_config_loaded_bool{pod="speaker-abc"}', values: '1x30'}
  alert_rule_test:
  - {alertname: MetalLBControllerAbsent, eval_time: 10m, exp_alerts: []}
  - alertname: MetalLBControllerAbsent
    eval_time: 16m
    exp_alerts:
    - exp_labels: {severity: critical}
      exp_annotations:
        summary: "The MetalLB controller is down or is not being scraped"
- name: services by state
  interval: 30s
  input_series:
  - {series: 'metallb_speaker_services{state="unannounced",pool="gold",pod="c"}', values: '_x10 2x20'}
  - {series: 'metallb_speaker_services{state="unannounced",pool="external",pod="c"}', values: '1x30'}
  - {series: 'metallb_speaker_services{state="waiting",pod="c"}', values: '1x4 0x30'}
  alert_rule_test:
  - {alertname: MetalLBServiceWaiting, eval_time: 8m, exp_alerts: []}
  - alertname: MetalLBServiceNotAnnounced
    eval_time: 12m
    exp_alerts:
    - exp_labels: {severity: warning, pool: gold}
      exp_annotations:
        summary: "2 Services have an address that no node announces"
- name: an address that goes back and forth
  interval: 1m
  input_series:
  - {series: 'metallb_layer2_takeovers_total{ip="192.0.2.10",cause="death",pod="s1"}', values: '0+1x40'}
  - {series: 'metallb_layer2_takeovers_total{ip="192.0.2.11",cause="shutdown",pod="s1"}', values: '0+1x40'}
  alert_rule_test:
  - alertname: MetalLBAddressFlapping
    eval_time: 35m
    exp_alerts:
    - exp_labels: {severity: warning, ip: 192.0.2.10}
      exp_annotations:
        summary: "192.0.2.10 failed over 30 times in 30 minutes"
- name: BFD
  interval: 30s
  input_series:
  - {series: 'metallb_bfd_session_up{peer="10.0.0.1",pod="s1"}', values: '1x4 0x20'}
  alert_rule_test:
  - alertname: MetalLBBFDSessionDown
    eval_time: 6m
    exp_alerts:
    - exp_labels: {severity: warning, peer: 10.0.0.1, pod: s1}
      exp_annotations:
        summary: "BFD session between s1 and 10.0.0.1 is down"
- name: a standby controller, no speakers, and a Service without an address
  interval: 30s
  input_series:
  - {series: 'metallb_k8s_client_config_loaded_bool{pod="controller-a"}', values: '1x20'}
  - {series: 'metallb_k8s_client_config_loaded_bool{pod="controller-b"}', values: '0x20'}
  - {series: 'metallb_operator_leader_bool', values: '1x20'}
  - {series: 'metallb_operator_degraded_bool', values: '1x20'}
  - {series: 'up{pod="metallb-operator-webhook-server-5d-a"}', values: '1x20'}
  - {series: 'metallb_allocator_services_waiting{pod="controller-a"}', values: '1x20'}
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 6m
    exp_samples:
    - {labels: '{alertname="MetalLBServiceWaiting"}', value: 1}
    - {labels: '{alertname="MetalLBSpeakersAbsent"}', value: 1}
- name: each pool fires only the most severe alert that does not exclude it, even with two controllers
  interval: 30s
  input_series:
  - {series: 'metallb_allocator_ipv4_addresses_total{pool="gold",pod="c1"}', values: '10x20'}
  - {series: 'metallb_allocator_ipv4_addresses_in_use_total{pool="gold",pod="c1"}', values: '10x20'}
  - {series: 'metallb_allocator_ipv4_addresses_total{pool="gold",pod="c2"}', values: '10x20'}
  - {series: 'metallb_allocator_ipv4_addresses_in_use_total{pool="gold",pod="c2"}', values: '0x2 10x20'}
  - {series: 'metallb_allocator_ipv6_addresses_total{pool="gold",pod="c1"}', values: '256x20'}
  - {series: 'metallb_allocator_ipv6_addresses_in_use_total{pool="gold",pod="c1"}', values: '10x20'}
  - {series: 'metallb_allocator_ipv4_addresses_total{pool="silver",pod="c1"}', values: '256x20'}
  - {series: 'metallb_allocator_ipv4_addresses_in_use_total{pool="silver",pod="c1"}', values: '9x20'}
  - {series: 'metallb_allocator_ipv6_addresses_total{pool="silver",pod="c1"}', values: '10x20'}
  - {series: 'metallb_allocator_ipv6_addresses_in_use_total{pool="silver",pod="c1"}', values: '9x20'}
  - {series: 'metallb_allocator_ipv4_addresses_total{pool="single",pod="c1"}', values: '1x20'}
  - {series: 'metallb_allocator_ipv4_addresses_in_use_total{pool="single",pod="c1"}', values: '1x20'}
  - {series: 'metallb_allocator_ipv4_addresses_total{pool="full-1",pod="c1"}', values: '2x20'}
  - {series: 'metallb_allocator_ipv4_addresses_in_use_total{pool="full-1",pod="c1"}', values: '2x20'}
  - {series: 'metallb_allocator_ipv4_addresses_total{pool="reserved",pod="c1"}', values: '2x20'}
  - {series: 'metallb_allocator_ipv4_addresses_in_use_total{pool="reserved",pod="c1"}', values: '2x20'}
  promql_expr_test:
  - expr: count by (alertname, pool) (ALERTS{pool!=""})
    eval_time: 5m
    exp_samples:
    - {labels: '{alertname="MetalLBAddressPoolExhausted",pool="gold"}', value: 1}
    - {labels: '{alertname="MetalLBAddressPoolUsage95Percent",pool="reserved"}', value: 1}
    - {labels: '{alertname="MetalLBAddressPoolUsage85Percent",pool="silver"}', value: 1}
  alert_rule_test:
  - alertname: MetalLBAddressPoolExhausted
    eval_time: 5m
    exp_alerts:
    - exp_labels: {severity: critical, pool: gold}
      exp_annotations:
        summary: "Address pool gold is exhausted"
  - alertname: MetalLBAddressPoolUsage95Percent
    eval_time: 5m
    exp_alerts:
    - exp_labels: {severity: critical, pool: reserved}
      exp_annotations:
        summary: "Address pool reserved is more than 95% full"
- name: the first claim after a restart counts, although the counter has the same value as before
  interval: 1m
  input_series:
  - {series: 'metallb_layer2_conflicts_total{ip="192.0.2.10",claimant="other",pod="s1"}', values: '1x20 stale _x3 1x10'}
  - {series: 'metallb_k8s_client_config_loaded_bool{pod="s1"}', values: '1x40'}
  - {series: 'metallb_speaker_announced{ip="192.0.2.10"}', values: '1x40'}
  promql_expr_test:
  - {expr: 'count(ALERTS{alertname="MetalLBAddressConflict"})', eval_time: 23m, exp_samples: []}
  - {expr: 'count(ALERTS{alertname="MetalLBAddressConflict"})', eval_time: 28m, exp_samples: [{labels: '{}', value: 1}]}
- name: all scrapes fail, as they do without the API server
  interval: 1m
  input_series:
  - {series: 'metallb_k8s_client_config_loaded_bool{pod="controller-a"}', values: '1 stale'}
  - {series: 'metallb_k8s_client_config_loaded_bool{pod="speaker-a"}', values: '1 stale'}
  - {series: 'up{pod="speaker-a"}', values: '1 0x15'}
  promql_expr_test:
  - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: []}
  - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 15m, exp_samples: [{labels: '{}', value: 2}]}
- name: the leader cannot read the pools, so no controller has loaded a configuration
  interval: 30s
  input_series:
  - {series: 'metallb_k8s_client_config_loaded_bool{pod="controller-a"}', values: '0x10'}
  - {series: 'metallb_k8s_client_config_loaded_bool{pod="speaker-a"}', values: '1x10'}
  promql_expr_test:
  - expr: count by (alertname, pod) (ALERTS{alertstate="firing"})
    eval_time: 2m
    exp_samples:
    - {labels: '{alertname="MetalLBConfigNotLoaded",pod="controller-a"}', value: 1}
- name: the Pods of every component are watched, and those of other applications are not
  interval: 1m
  input_series:
  - {series: 'metallb_k8s_client_config_loaded_bool{pod="speaker-b"}', values: '1x10'}
  - {series: 'up{namespace="metallb-system",pod="speaker-a"}', values: '0x10'}
  - {series: 'up{namespace="metallb-system",pod="frr-k8s-a"}', values: '0x10'}
  - {series: 'up{namespace="metallb-system",pod="controller-5d-a"}', values: '0x10'}
  - {series: 'up{namespace="metallb-system",pod="metallb-operator-5d-a"}', values: '0x10'}
  - {series: 'up{namespace="metallb-system",pod="metallb-operator-controller-manager-5d-a"}', values: '0x10'}
  - {series: 'up{namespace="metallb-system",pod="metallb-operator-webhook-server-5d-a"}', values: '0x10'}
  - {series: 'up{namespace="metallb-system",pod="ingress-controller-5d-a"}', values: '0x10'}
  - {series: 'up{namespace="metallb-system",pod="controller-manager-5d-a"}', values: '0x10'}
  - {series: 'up{namespace="shop",pod="speaker-c"}', values: '0x10'}
  promql_expr_test:
  - {expr: 'ALERTS{alertname="MetalLBPodDown",alertstate="firing"}', eval_time: 4m, exp_samples: []}
  - expr: count by (pod) (ALERTS{alertname="MetalLBPodDown",alertstate="firing"})
    eval_time: 6m
    exp_samples:
    - {labels: '{pod="speaker-a"}', value: 1}
    - {labels: '{pod="frr-k8s-a"}', value: 1}
    - {labels: '{pod="controller-5d-a"}', value: 1}
    - {labels: '{pod="metallb-operator-5d-a"}', value: 1}
    - {labels: '{pod="metallb-operator-controller-manager-5d-a"}', value: 1}
    - {labels: '{pod="metallb-operator-webhook-server-5d-a"}', value: 1}
- name: a crash loop with the kubelet's longest delay, two restarts, and a Pod that was replaced
  interval: 1m
  input_series:
  - {series: 'process_start_time_seconds{pod="speaker-a"}', values: '1 stale _x4 2 stale _x4 3 stale _x4 4 stale'}
  - {series: 'up{pod="speaker-a"}', values: '1 0x4 1 0x4 1 0x4 1 0x4'}
  - {series: 'process_start_time_seconds{pod="speaker-b"}', values: '1 2 3x20'}
  - {series: 'up{pod="speaker-b"}', values: '1x22'}
  - {series: 'process_start_time_seconds{pod="speaker-c"}', values: '1+1x5 stale'}
  - {series: 'up{pod="speaker-c"}', values: '1x5 stale'}
  alert_rule_test:
  - alertname: MetalLBPodRestarting
    eval_time: 22m
    exp_alerts:
    - exp_labels: {severity: warning, pod: speaker-a}
      exp_annotations:
        summary: "speaker-a restarted 3 times in 30 minutes"
