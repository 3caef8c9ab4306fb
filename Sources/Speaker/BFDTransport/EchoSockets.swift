import BFD
import LinuxNetwork
import NetworkAddresses

/// Sends and receives echo packets as raw Ethernet frames on the peer-facing interfaces. MAC addresses are learned
/// from the peers' Control packets.
struct EchoSockets {
  private struct Key: Hashable {
    var interfaceIndex: Int32
    var family: AddressFamily

    /// The poller token, which never collides with the small tokens of ``ControlSockets``.
    var token: UInt64 {
      1 << 40 | UInt64(UInt32(bitPattern: interfaceIndex)) << 1 | (family == .ipv6 ? 1 : 0)
    }
  }

  private final class Link {
    let socket: PacketSocket
    /// The last Control frame received from each echo peer. The value is nil until the first frame arrives.
    var lastControlFrames: [IPAddress: EchoFrame?] = [:]

    init(_ key: Key) throws(LinuxError) {
      socket = try PacketSocket(
        interface: key.interfaceIndex, filter: .bfd(isIPv6: key.family == .ipv6),
        receiveBufferSize: 1 << 18)
    }
  }

  private var links: [Key: Link] = [:]
  /// The link that each session used last, and its peer.
  private var pathsBySession: [UInt32: (key: Key, peer: IPAddress)] = [:]

  /// Sends an echo packet and returns whether it was sent. This fails until a Control packet supplies the peer's MAC.
  mutating func send(
    session: UInt32, to peer: IPAddress, interface: Int32, _ poller: borrowing Poller
  ) -> Bool {
    let key = Key(interfaceIndex: interface, family: peer.family)
    do throws(LinuxError) {
      let link = if let link = links[key] { link } else { try open(key, poller) }
      pathsBySession[session] = (key, peer)
      guard let lastControlFrame = link.lastControlFrames[peer] else {
        link.lastControlFrames[peer] = .some(nil)
        return false
      }
      guard let lastControlFrame else { return false }
      var frames = OutgoingFrames()
      EchoFrame(toSenderOf: lastControlFrame, session: session).encode(into: &frames.bytes)
      frames.endFrame()
      return try link.socket.send(frames) == 1
    } catch {
      return false
    }
  }

  private mutating func open(
    _ key: Key, _ poller: borrowing Poller
  ) throws(LinuxError) -> Link {
    let link = try Link(key)
    try poller.add(link.socket.descriptor, token: key.token)
    links[key] = link
    return link
  }

  /// Calls `body` with the session of each echo packet that came back.
  mutating func receive(
    _ token: UInt64, _ received: inout ReceivedFrames, _ body: (UInt32) -> Void
  ) {
    guard let link = links.first(where: { $0.key.token == token })?.value else { return }
    repeat {
      do throws(LinuxError) {
        try link.socket.receive(into: &received)
      } catch {
        // A receive error is transient: the socket reports it once when the interface goes down.
        return
      }
      for index in 0..<received.count {
        // The peer's kernel decrements the TTL at most once, so a lower value indicates a forged frame.
        guard let frame = EchoFrame(decoding: received.frame(at: index)), frame.timeToLive >= 254
        else { continue }
        switch frame.content {
        case .control:
          if link.lastControlFrames[frame.source] != nil {
            link.lastControlFrames[frame.source] = frame
          }
        case .echo(let session):
          if link.lastControlFrames.values.contains(where: { $0?.destination == frame.source }) {
            body(session)
          }
        }
      }
    } while received.isFull
  }

  /// Closes the sockets and forgets the peers that no session uses anymore.
  mutating func closeUnused(_ poller: borrowing Poller, isSendingEchoes: (UInt32) -> Bool) {
    pathsBySession = pathsBySession.filter { isSendingEchoes($0.key) }
    for (key, link) in links {
      let peers = Set(pathsBySession.values.filter { $0.key == key }.map(\.peer))
      link.lastControlFrames = link.lastControlFrames.filter { peers.contains($0.key) }
      guard peers.isEmpty else { continue }
      poller.remove(link.socket.descriptor)
      links[key] = nil
    }
  }
}
