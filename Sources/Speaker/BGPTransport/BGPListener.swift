import BGP
import LinuxNetwork
import NIOCore
import NIOPosix
import NetworkAddresses

/// The listening socket for the peers of one VRF, with their TCP MD5 keys. It exists only while a peer needs it,
/// because other processes on the node, such as Calico's BIRD, may need the port.
struct BGPListener {
  /// The interface index that the VRF had when the listener was created, or nil if there was no such interface. A socket
  /// stays bound to that index, so a recreated VRF needs a new listener.
  let deviceIndex: Int32?
  private(set) var channel: (any Channel)?
  /// The reason why listening failed. A listener makes only one attempt.
  var listenError: ListenFailure?
  private var md5Keys: [TCPMD5Signature.PeerRange: BGPPassword] = [:]

  init(deviceIndex: Int32?) { self.deviceIndex = deviceIndex }

  mutating func attach(_ channel: any Channel) throws {
    self.channel = channel
    let desiredKeys = md5Keys
    md5Keys = [:]
    try setMD5Keys(desiredKeys)
  }

  /// Updates the keys of the socket. If the kernel rejects a key, the other keys are still applied.
  mutating func setMD5Keys(_ desiredKeys: [TCPMD5Signature.PeerRange: BGPPassword]) throws {
    guard let channel else {
      md5Keys = desiredKeys
      return
    }
    var failure: (any Error)?
    let old = md5Keys
    md5Keys = desiredKeys
    try channel.withDescriptor { descriptor in
      for peers in old.keys where desiredKeys[peers] == nil {
        do { try TCPMD5Signature.removeKey(for: peers, on: descriptor) } catch {
          // The key of a deleted VRF cannot be removed, but it no longer matches any connection.
          if peers.vrfIndex == 0 { failure = error }
        }
      }
      for (peers, password) in desiredKeys where old[peers] != password {
        do {
          try TCPMD5Signature.setKey(password.text, for: peers, on: descriptor)
        } catch {
          failure = error
        }
      }
    }
    if let failure { throw failure }
  }

  mutating func close() {
    channel?.close(promise: nil)
    channel = nil
  }
}

extension PeerSettings {
  /// Returns the peer address for the listener's TCP MD5 key. Returns nil if the peer has no password or its
  /// address is not yet known.
  ///
  /// - Parameter vrfIndex: The interface index of the peer's VRF if the listener serves several VRFs, and 0 otherwise.
  func md5Peers(
    unnumberedLinks links: [String: RouterDiscoveryDaemon.LinkState], vrfIndex: Int32
  ) -> TCPMD5Signature.PeerRange? {
    guard connection.password != nil else { return nil }
    switch endpoint {
    case .address(let address, _):
      return TCPMD5Signature.PeerRange(CIDRBlock(address), vrfIndex: vrfIndex)
    case .interface(let name):
      guard case .found(let address, _)? = links[name] else { return nil }
      return TCPMD5Signature.PeerRange(CIDRBlock(.v6(address)), vrfIndex: vrfIndex)
    }
  }
}
