internal import AsyncHTTPClient
private import FoundationEssentials
internal import NetworkAddresses

/// An HTTP or SOCKS5 proxy through which the client connects to the API server.
struct ProxyServer: Sendable, CustomStringConvertible {
  let settings: HTTPClient.Configuration.Proxy
  /// The proxy's address and the setting that selected it, without credentials.
  let description: String

  var isSOCKS: Bool { settings == .socksServer(host: settings.host, port: settings.port) }

  /// - Parameter source: The kubeconfig field or environment variable that contains `url`, for error messages.
  init(url: String, source: String) throws(ClientConfigurationError) {
    guard let parts = URLComponents(string: url.contains("://") ? url : "http://\(url)"),
      let host = parts.host.nonEmpty?.filter({ !"[]".contains($0) }),
      (1...65535).contains(parts.port ?? 1)
    else { throw .invalidProxy(source: source, reason: "the value is not a valid URL") }
    switch parts.scheme?.lowercased() {
    case "http":
      settings = .server(
        host: host, port: parts.port ?? 80,
        authorization: parts.user.map { .basic(username: $0, password: parts.password ?? "") })
    case "socks5" where parts.user == nil, "socks5h" where parts.user == nil:
      settings = .socksServer(host: host, port: parts.port ?? 1080)
    default:
      throw .invalidProxy(
        source: source,
        reason: """
          only http:// proxies and socks5:// proxies without authentication are supported; \
          run "kubectl proxy", and add --kubeconfig /dev/null --server http://127.0.0.1:8001
          """)
    }
    description = "\(parts.host ?? host):\(settings.port) from \(source)"
  }

  /// Returns the proxy that `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY` select for a server URL, following the rules of
  /// Go's `httpproxy` package.
  static func select(
    for server: String, in environment: [String: String]
  ) throws(ClientConfigurationError) -> ProxyServer? {
    func variable(_ name: String) -> (name: String, value: String)? {
      [name.uppercased(), name].compactMap { name in environment[name].nonEmpty.map { (name, $0) } }
        .first
    }
    guard let address = ServerAddress(parsing: server.lowercased()),
      let proxy = variable("\(address.scheme)_proxy"), address.host != "localhost"
    else { return nil }
    let entries = (variable("no_proxy")?.value ?? "").lowercased().split(separator: ",")
    let exclusions = entries.map { trimmedText(Array($0.utf8)) } + ["127.0.0.0/8", "::1"]
    if exclusions.contains(where: address.matches) { return nil }
    return try ProxyServer(url: proxy.value, source: proxy.name)
  }
}

extension ServerAddress {
  /// Returns whether an entry of `NO_PROXY` covers this server.
  fileprivate func matches(_ entry: String) -> Bool {
    if entry == "*" { return true }
    let address = IPAddress(host)
    if let block = IPAddress(entry).map({ CIDRBlock($0) }) ?? CIDRBlock(entry) {
      return address.map { block.contains($0) } ?? false
    }
    let effectivePort = port ?? (scheme == "https" ? "443" : "80")
    guard let pattern = ServerAddress(parsing: "\(scheme)://\(entry)"),
      pattern.port == nil || pattern.port == effectivePort
    else { return false }
    if let address { return address == IPAddress(pattern.host) }
    let domain = pattern.host.hasPrefix("*.") ? String(pattern.host.dropFirst()) : pattern.host
    return domain.hasPrefix(".") ? host.hasSuffix(domain) : ".\(host)".hasSuffix(".\(domain)")
  }
}
