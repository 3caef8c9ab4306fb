import ArgumentParser
import Glibc
import KubernetesClient
import Logging
import HTTPServing
import PrometheusMetrics
import ServiceLifecycle

/// An address in the form `ADDRESS:PORT`. IPv6 addresses are enclosed in brackets.
private struct SocketAddress {
  var host: String
  var port: Int

  init?(_ text: String) {
    guard let colon = text.lastIndex(of: ":"),
      let port = Int(text[text.index(after: colon)...]), 0...65535 ~= port
    else { return nil }
    let host = text[..<colon]
    self.host = String(
      host.hasPrefix("[") && host.hasSuffix("]") ? host.dropFirst().dropLast() : host)
    self.port = port
  }
}

/// The value of `--metrics-addr`.
enum MetricsAddress: ExpressibleByArgument {
  case off
  case at(ListenAddress)

  init?(argument: String) {
    if argument == "0" {
      self = .off
      return
    }
    guard let address = SocketAddress(argument) else { return nil }
    self = .at(
      address.host.isEmpty
        ? .wildcard(port: address.port) : ListenAddress(host: address.host, port: address.port))
  }

  var defaultValueDescription: String { "0" }

  /// Returns an HTTPS endpoint with a certificate that the process generates. It serves clients that the API server
  /// authorizes to read metrics.
  func endpoint(
    registry: PrometheusRegistry, limits: ServerTLSOptions, client: APIClient, logger: Logger
  ) throws -> [any Service] {
    guard case .at(let address) = self else { return [] }
    let certificate = try ServingCertificate.selfSigned(
      names: ["metallb-operator"], at: Int64(time(nil)))
    return [
      MetricsEndpoint(
        address: address, security: .tls(.fixed(certificate), limits), registry: registry,
        authorizer: MetricsAuthorizer(client: client), logger: logger)
    ]
  }
}
