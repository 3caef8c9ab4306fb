import ArgumentParser
import KubernetesAPI
import MetalLBAPI
import HTTPServing
import WebhookServer

/// The webhook options of the controller and the operator.
struct WebhookFlags: ParsableArguments {
  @Flag(
    help: """
      Do not generate or rotate webhook certificates. Use the externally managed certificate in \
      --cert-dir instead.
      """)
  var disableCertRotation = false

  @Option(
    help: .init(
      """
      Directory that contains tls.crt and tls.key for the webhooks. Used only with \
      --disable-cert-rotation.
      """,
      valueName: "directory"))
  var certDir = "/tmp/k8s-webhook-server/serving-certs"

  @Option(
    help: .init(
      """
      Name of the Service through which the API server calls the webhooks. Defaults to the \
      Service from the installation manifest.
      """,
      valueName: "name"))
  var certServiceName: String?

  @Flag(name: .customLong("webhook-http2"), help: "Enable HTTP/2 for the webhook server.")
  var webhookHTTP2 = false

  /// - Parameter secret: The Secret name, or an empty string to use the name in `names`.
  func options(
    _ names: WebhookServerNames, secret: String = "", namespace: String,
    tlsOptions: ServerTLSOptions, activating webhook: SingleObjectWebhook? = nil
  ) -> WebhookOptions {
    let service = certServiceName ?? names.service
    let targets =
      [InjectionTarget.validatingWebhooks(names.configuration, activating: webhook)]
      + names.convertedCRDs.map { .conversion(ofCRD: $0) }
    let secret = NamespacedName(
      namespace: namespace, name: secret.isEmpty ? names.secret : secret)
    return WebhookOptions(
      certificates: disableCertRotation
        ? .directory(certDir) : .issued(secret: secret, targets: targets),
      dnsName: "\(service).\(namespace).svc",
      address: .wildcard(port: WebhookServerNames.port), tlsOptions: tlsOptions,
      usesHTTP2: webhookHTTP2, shutdownDelay: .seconds(2))
  }
}
