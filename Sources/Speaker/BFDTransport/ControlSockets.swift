import BFD
import LinuxNetwork
import NetworkAddresses

/// The UDP sockets for Control packets.
///
/// Listeners are shared by all sessions of a kind. Each session sends from its own socket, because it needs its own
/// source port (RFC 5881 §4).
struct ControlSockets {
  struct ListenerKey: Hashable {
    var family: AddressFamily
    var kind: SessionKind
    var vrf: String?
  }

  final class Listener {
    let key: ListenerKey
    let socket: DatagramSocket
    private let vrfIndex: Int32?

    /// Whether the VRF was deleted or recreated. The socket then receives nothing, and reports no error.
    var isStale: Bool { key.vrf.flatMap { NetworkInterface.index(of: $0) } != vrfIndex }

    /// Opens a listener.
    ///
    /// - Parameter others: The listeners on the same port in other VRFs.
    init(_ key: ListenerKey, sharingPortWith others: [Listener]) throws(LinuxError) {
      self.key = key
      vrfIndex = key.vrf.flatMap { NetworkInterface.index(of: $0) }
      let address: IPAddress = key.family == .ipv4 ? .v4(.unspecified) : .v6(.unspecified)
      socket = try DatagramSocket(
        on: TransportAddress(address, port: key.kind.port), device: key.vrf,
        sharingPortWith: others.map { $0.socket.descriptor })
    }
  }

  /// The socket errors of a session.
  struct SocketErrors {
    var sendFailureCount = 0
    /// The reason why the session currently cannot send or listen, or nil if its sockets work.
    var message: String?
    var conflictingPort: UInt16?
  }

  /// A failed attempt to open a listener.
  private struct ListenFailure {
    var error: LinuxError
    /// The time when the port was first seen to be free after a conflict with another process.
    var freeSince: ContinuousClock.Instant?
  }

  private var listeners: [ListenerKey: (token: UInt64, listener: Listener)] = [:]
  private var listenersByToken: [UInt64: Listener] = [:]
  private var listenFailures: [ListenerKey: ListenFailure] = [:]
  private var nextToken: UInt64 = 0
  private var senders: [UInt32: Sender] = [:]
  private var sendersByKey: [SessionKey: Sender] = [:]

  // MARK: Listening

  /// Opens the listeners that the sessions need and closes all others. Both the single-hop and the multihop port
  /// are opened, because a peer may use either.
  ///
  /// - Parameter portReuseDelay: How long to wait before binding a port that another process has released. The
  ///   delay lets a restarting routing daemon reclaim its port.
  mutating func listen(
    for sessions: [SessionKey], portReuseDelay: Duration, now: ContinuousClock.Instant,
    _ poller: borrowing Poller
  ) {
    var wanted: Set<ListenerKey> = []
    for session in sessions {
      for kind in SessionKind.allCases {
        wanted.insert(ListenerKey(family: session.peer.family, kind: kind, vrf: session.vrf))
      }
    }
    for (key, entry) in listeners where !wanted.contains(key) || entry.listener.isStale {
      poller.remove(entry.listener.socket.descriptor)
      listeners[key] = nil
      listenersByToken[entry.token] = nil
    }
    listenFailures = listenFailures.filter { wanted.contains($0.key) }
    for key in wanted where listeners[key] == nil {
      do throws(LinuxError) {
        let others = listeners.values.map(\.listener).filter {
          $0.key.family == key.family && $0.key.kind == key.kind
        }
        let listener = try Listener(key, sharingPortWith: others)
        if let failure = listenFailures[key], failure.error.isAddressInUse {
          let start = failure.freeSince ?? now
          listenFailures[key]?.freeSince = start
          // Dropping the listener closes its socket.
          guard now - start >= portReuseDelay else { continue }
        }
        try poller.add(listener.socket.descriptor, token: nextToken)
        listeners[key] = (nextToken, listener)
        listenersByToken[nextToken] = listener
        listenFailures[key] = nil
        nextToken += 1
      } catch {
        listenFailures[key] = ListenFailure(error: error)
      }
    }
  }

  /// Returns the listener for a token, or nil if it was closed in the same loop iteration.
  func listener(forToken token: UInt64) -> Listener? { listenersByToken[token] }

  // MARK: Sending

  /// Sends a packet from the session's socket.
  ///
  /// - Parameter key: The key of the session, which is needed for its first packet.
  mutating func send(
    _ packet: ControlPacket, session: UInt32, key: SessionKey?, kind: SessionKind
  ) {
    if senders[session] == nil, let key {
      let sender = Sender(key)
      senders[session] = sender
      sendersByKey[key] = sender
    }
    senders[session]?.send(packet, kind)
  }

  mutating func close(_ session: UInt32) {
    guard let sender = senders.removeValue(forKey: session) else { return }
    if sendersByKey[sender.key] === sender { sendersByKey[sender.key] = nil }
  }

  func socketErrors(of session: SessionKey, _ kind: SessionKind) -> SocketErrors {
    var socketErrors = sendersByKey[session]?.socketErrors ?? SocketErrors()
    let key = ListenerKey(family: session.peer.family, kind: kind, vrf: session.vrf)
    guard let error = listenFailures[key]?.error else { return socketErrors }
    if error.isAddressInUse {
      socketErrors.conflictingPort = kind.port
      socketErrors.message = "UDP port \(kind.port) is in use by another process"
    } else {
      socketErrors.message = socketErrors.message ?? "\(error)"
    }
    return socketErrors
  }
}

/// Sends the packets of one session from a fixed port.
///
/// The socket is opened on first use and reopened after an error, because interfaces and addresses can change.
private final class Sender {
  let key: SessionKey
  private(set) var socketErrors = ControlSockets.SocketErrors()
  private var port = UInt16.random(in: portRange)
  private var socket: SocketBox?
  private var sendBuffer: [UInt8] = []

  private final class SocketBox {
    let socket: DatagramSocket
    /// The scope ID (interface index) used to reach a link-local peer.
    let scopeID: Int32

    init(_ socket: consuming DatagramSocket, scopeID: Int32) {
      self.socket = socket
      self.scopeID = scopeID
    }
  }

  /// The source ports that RFC 5881 §4 allows.
  private static let portRange: ClosedRange<UInt16> = 49_152...65_535

  init(_ key: SessionKey) {
    self.key = key
  }

  func send(_ packet: ControlPacket, _ kind: SessionKind) {
    sendBuffer.removeAll(keepingCapacity: true)
    packet.encode(into: &sendBuffer)
    do throws(LinuxError) {
      let socket = if let socket { socket } else { try open() }
      self.socket = socket
      try socket.socket.send(
        sendBuffer, to: TransportAddress(key.peer, port: kind.port, scopeID: socket.scopeID))
      if socketErrors.message != nil { socketErrors.message = nil }
    } catch {
      socketErrors.sendFailureCount += 1
      socketErrors.message = "\(error)"
      socket = nil
    }
  }

  private func open() throws(LinuxError) -> SocketBox {
    let scope = key.interface.flatMap { NetworkInterface.index(of: $0) } ?? 0
    let unspecified: IPAddress = key.peer.family == .ipv4 ? .v4(.unspecified) : .v6(.unspecified)
    while true {
      do throws(LinuxError) {
        return SocketBox(
          try DatagramSocket(
            on: TransportAddress(key.local ?? unspecified, port: port, scopeID: scope),
            device: key.interface ?? key.vrf), scopeID: scope)
      } catch {
        guard error.isAddressInUse else { throw error }
        port = UInt16.random(in: Self.portRange)
      }
    }
  }
}
