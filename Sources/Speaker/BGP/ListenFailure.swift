/// The reason why a speaker cannot listen for connections from routers.
package enum ListenFailure: Hashable, Sendable {
  /// Another process listens on the port. The speaker does not try again, because it could take the port while that
  /// process restarts.
  case portInUse(UInt16)
  /// The VRF does not exist. The speaker listens as soon as it appears.
  case noDevice(String)
  case system(String)
}

extension ListenFailure: CustomStringConvertible {
  package var description: String {
    switch self {
    case .portInUse(let port): "TCP port \(port) is in use by another process"
    case .noDevice(let name): "the VRF \(name) does not exist"
    case .system(let text): text
    }
  }
}
