import KubernetesAPI

/// The webhooks that API servers call before they accept a change.
extension ProblemSearch {
  /// Webhooks without a ready server.
  func webhooks() -> [Problem] {
    // Components that are missing entirely are reported as a separate problem.
    let isPartial = cluster.parts?.missing.isEmpty == false
    return cluster.unservedWebhooks.filter { $0.deployment != nil || !isPartial }.map { webhook in
      let place = webhook.service.namespace
      let isRefusing = !webhook.refused.isEmpty
      let consequence =
        isRefusing
        ? "the API server rejects all changes to \(webhook.refused.inWords())"
        : "older API versions of \(webhook.unconverted.inWords()) cannot be read"
      let cause: String
      let advice: Advice
      if let name = webhook.deployment {
        let isIdle = webhook.replicas == 0
        cause =
          isIdle
          ? "webhook Deployment \(name) is scaled to 0 replicas"
          : "webhook Deployment \(name) has no ready Pods"
        advice = .command(
          commands.kubectl(
            isIdle ? "scale deployment \(name) --replicas=1" : "describe deployment \(name)",
            in: place), repairs: isIdle, otherwise: "inspect the Deployment")
      } else {
        cause = "webhook Service \(webhook.service) has no ready endpoints"
        advice = Self.reinstallation
      }
      return Problem(
        isRefusing ? .failed : .warning, .webhookUnserved, "Service \(webhook.service)",
        "\(cause), so \(consequence)", advice: [advice])
    }
  }
}
