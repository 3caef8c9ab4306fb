import ArgumentParser
import KubernetesClient
import Logging
import HTTPServing
import PrometheusMetrics
import ServiceLifecycle

/// The value of `--metrics-addr`: `0`, `:PORT` or `HOST:PORT`. IPv6 addresses are enclosed in brackets.
enum MetricsAddress: ExpressibleByArgument {
  case off
  case at(ListenAddress)

  init?(argument: String) {
    if argument == "0" {
      self = .off
      return
    }
    guard let colon = argument.lastIndex(of: ":"),
      let port = Int(argument[argument.index(after: colon)...]), 0...65535 ~= port
    else { return nil }
    var host = argument[..<colon]
    if host.hasPrefix("["), host.hasSuffix("]") { host = host.dropFirst().dropLast() }
    self = .at(host.isEmpty ? .wildcard(port: port) : ListenAddress(host: String(host), port: port))
  }

  var defaultValueDescription: String { "0" }

  /// Returns an HTTPS endpoint with a self-signed certificate. Clients must be authorized by the API server to read
  /// metrics.
  func makeEndpoints(
    registry: PrometheusRegistry, tlsOptions: ServerTLSOptions, client: APIClient, logger: Logger
  ) -> [any Service] {
    guard case .at(let address) = self else { return [] }
    let certificate = SelfSignedCertificate(name: "metallb-operator")
    return [
      MetricsEndpoint(
        address: address, security: .tls(.selfSigned(certificate), tlsOptions),
        authorizer: MetricsAuthorizer(client: client), logger: logger
      ) { registry.render() + ProcessMetrics.render() }
    ]
  }
}
