/// The reason why a speaker cannot listen for connections from routers.
package enum ListenFailure: Hashable, Sendable {
  /// Another process listens on the port. The speaker does not try again, because it could take the port while that
  /// process restarts.
  case portInUse(UInt16)
  /// The VRF does not exist. The speaker listens as soon as it appears.
  case noDevice(String)
  /// The port is privileged, and the process lacks the NET_BIND_SERVICE capability.
  case notPermitted(UInt16)
  case system(String)
}

extension ListenFailure: CustomStringConvertible {
  package var description: String {
    switch self {
    case .portInUse(let port): "TCP port \(port) is in use by another process"
    case .noDevice(let name): "the VRF \(name) does not exist"
    case .notPermitted(let port): "listening on TCP port \(port) is not permitted"
    case .system(let text): text
    }
  }
}
