internal import FoundationEssentials
internal import KubernetesAPI

/// The authorization attributes of a request, corresponding to the API server's `RequestInfo`.
struct RequestAttributes: Sendable, Hashable {
  /// `get`, `list`, `watch`, `create`, `update`, `patch`, `delete`, `deletecollection`, or the verb for discovery. Empty
  /// for other paths that name no resource.
  var verb = ""
  var group = ""
  var resource = ""
  var subresource = ""
  var namespace = ""
  /// The user name from a service account token. Empty for all other clients.
  var user = ""
  /// Whether the request continues a paginated list.
  var isContinuation = false

  /// Parses the attributes from an HTTP request.
  ///
  /// - Parameters:
  ///   - target: The path and query.
  ///   - token: The token from the `Authorization` header.
  init(method: String, target: String, token: String?) {
    let parts = target.split(separator: "?", maxSplits: 1)
    let path = (parts.first ?? "").split(separator: "/").map(String.init)
    let query = parts.count > 1 ? parts[1].split(separator: "&") : []
    user = token.flatMap(Self.subject) ?? ""
    var rest: ArraySlice<String>
    switch path.first {
    case "api" where path.count > 2: rest = path[2...]
    case "apis" where path.count > 3:
      group = path[1]
      rest = path[3...]
    case "apis" where path.count == 3:
      verb = Fault.Match.discoveryVerb
      return
    default: return
    }
    // `namespaces/NAME/finalize` and `namespaces/NAME/status` are subresources of the Namespace itself.
    if rest.first == "namespaces", rest.count > 2,
      rest.count > 3 || !["finalize", "status"].contains(path[path.count - 1])
    {
      namespace = rest[rest.startIndex + 1]
      rest = rest.dropFirst(2)
    }
    resource = rest.first ?? ""
    subresource = rest.dropFirst(2).joined(separator: "/")
    let hasName = rest.count > 1
    isContinuation = query.contains { $0.hasPrefix("continue=") && $0 != "continue=" }
    switch method {
    case "POST": verb = "create"
    case "PUT": verb = "update"
    case "PATCH": verb = "patch"
    case "DELETE": verb = hasName ? "delete" : "deletecollection"
    default:
      let isWatch = query.contains { ["watch=true", "watch=1"].contains($0) }
      verb = hasName ? "get" : isWatch ? "watch" : "list"
    }
  }

  /// Returns the `sub` claim of a JSON Web Token (RFC 7519). Signature verification is left to the API server.
  private static func subject(ofToken token: String) -> String? {
    let parts = token.split(separator: ".", omittingEmptySubsequences: false)
    guard parts.count == 3 else { return nil }
    var text = String(parts[1].replacing("-", with: "+").replacing("_", with: "/"))
    while !text.count.isMultiple(of: 4) { text += "=" }
    return Data(base64Encoded: text)
      .flatMap { try? JSONValue(parsing: String(decoding: $0, as: UTF8.self)) }?["sub"]?.stringValue
  }
}

extension Fault {
  /// Returns whether the fault applies to the request.
  func applies(to request: RequestAttributes) -> Bool {
    if effect == .gone, request.verb == "list", !request.isContinuation { return false }
    func allows(_ values: [String], _ value: String) -> Bool {
      values.isEmpty || values.contains(value)
    }
    let isImplied = !request.verb.isEmpty && request.verb != Match.discoveryVerb
    return (isImplied || match.verbs.contains(request.verb))
      && allows(match.verbs.isEmpty ? effect.defaultVerbs : match.verbs, request.verb)
      && (match.resources.isEmpty || match.resources.contains(where: request.matchesResource))
      && allows(match.namespaces, request.namespace) && allows(match.users, request.user)
  }
}

extension Fault.Effect {
  /// The default verbs for a match that specifies none. An empty list matches all verbs.
  fileprivate var defaultVerbs: [String] {
    switch self {
    case .conflict: ["update", "patch"]
    case .gone: ["watch", "list"]
    case .closeWatch: ["watch"]
    case .latency, .status, .reset: []
    }
  }
}

extension RequestAttributes {
  /// Returns whether the request is for a resource such as `pods`, `pods/status`, `deployments.apps` or
  /// `deployments.apps/scale`.
  fileprivate func matchesResource(_ text: String) -> Bool {
    let parts = text.split(separator: "/", maxSplits: 1)
    guard let named = parts.first, parts.dropFirst().first ?? "" == subresource else {
      return false
    }
    return named == resource || named == "\(resource).\(group)"
  }
}
