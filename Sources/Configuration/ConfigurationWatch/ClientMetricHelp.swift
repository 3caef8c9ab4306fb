/// Upstream's HELP texts for the metric families that both the controller and the speaker export.
package enum ClientMetricHelp {
  package static let texts = [
    "metallb_k8s_client_updates_total":
      "Number of k8s object updates that have been processed.",
    "metallb_k8s_client_update_errors_total":
      "Number of k8s object updates that failed for some reason.",
    "metallb_k8s_client_config_loaded_bool":
      "1 if the MetalLB configuration was successfully loaded at least once.",
    "metallb_k8s_client_config_stale_bool":
      "1 if running on a stale configuration, because the latest config failed to load.",
  ]
}
