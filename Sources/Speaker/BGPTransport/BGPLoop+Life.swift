import BGP
import ErrorText
import Glibc
import LinuxNetwork
import Logging
import NIOCore
import NIOPosix
import NetworkAddresses

extension BGPLoop {
  /// The interval between attempts to acquire the lock while another speaker holds it.
  private static let lockInterval = TimeAmount.milliseconds(100)

  /// Starts the loop. It stays idle without peers.
  func open(_ configuration: BGPDaemon.Configuration) {
    self.configuration = configuration
    begin()
  }

  /// Starts connecting once there are peers and no other speaker in the network namespace has sessions.
  ///
  /// Two speakers with the same address would keep resetting each other's sessions, because a router closes the old
  /// session when a new connection arrives.
  func begin() {
    guard let configuration, !isClosed, !hasEnded, !isLooking, !peers.isEmpty else { return }
    if let name = configuration.lockName {
      do {
        guard let lock = try NamespaceLock(name) else {
          if waiting == nil {
            log.note("another speaker on this node holds the BGP sessions; waiting for it to exit")
          }
          waiting?.cancel()
          waiting = eventLoop.scheduleTask(in: Self.lockInterval) {
            self.assumeIsolated { $0.begin() }
          }
          return
        }
        self.lock = consume lock
      } catch {
        log.note("cannot determine whether another speaker on this node holds BGP sessions", error)
      }
    }
    isLooking = true
    waiting = nil
    acceptsFromAllVRFs = (try? KernelParameter.integer("net/ipv4/tcp_l3mdev_accept")) == 1
    updateListeners()
    if monitoring == nil, let station = configuration.monitoringStation { monitor(for: station) }
    tell { $0.start(now: $1) }
  }

  /// Releases the lock after the last peer is removed, so that another speaker can acquire it.
  func pause() {
    isLooking = false
    waiting?.cancel()
    waiting = nil
    tell { engine, _ in
      engine.pause()
      return []
    }
    lock = nil
  }

  /// Listens only in the VRFs of peers that may connect.
  func updateListeners() {
    let accepting = peers.filter(\.acceptsConnections)
    var wanted: Set<String?> = []
    if isLooking, configuration?.listeningPort != nil, !accepting.isEmpty {
      wanted = acceptsFromAllVRFs ? [nil] : Set(accepting.map(\.connection.device))
    }
    for device in listeners.keys where !wanted.contains(device) {
      listeners[device]?.close()
      listeners.removeValue(forKey: device)
    }
    // The default VRF comes first, because a listener bound to a non-VRF interface would block its port.
    let new = wanted.subtracting(listeners.keys).sorted { ($0 ?? "") < ($1 ?? "") }
    for device in new { listeners[device] = BGPListener() }
    updateKeys()
    for device in new { listen(on: device) }
  }

  /// Tries to listen, without retrying. The port may belong to a routing daemon that would lose it during a restart.
  private func listen(on device: String?, at host: String = "::") {
    guard let port = configuration?.listeningPort else { return }
    ServerBootstrap(group: eventLoop)
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
      .serverChannelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          // Pauses accepting when the process runs out of file descriptors.
          try channel.pipeline.syncOperations.addHandler(AcceptBackoffHandler())
          try channel.withDescriptor { try TCPOptions(device: device).apply(to: $0) }
          // The keys are set before listening, so that no unsigned connection is accepted.
          self.assumeIsolated { loop in
            do {
              try loop.listeners[device]?.began(channel)
            } catch {
              loop.log.note(Self.keyMessage, error)
            }
          }
        }
      }
      .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
      .childChannelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.addHandler(ConnectionHandler(loop: self))
        }
      }
      .bind(host: host, port: Int(port)).whenComplete { result in
        self.assumeIsolated { loop in
          switch result {
          case .success(let channel):
            // The last peer in the VRF may have been removed in the meantime.
            if loop.listeners[device]?.channel !== channel { channel.close(promise: nil) }
          // A kernel without IPv6.
          case .failure(let error as IOError) where error.errnoCode == EAFNOSUPPORT && host == "::":
            loop.listen(on: device, at: "0.0.0.0")
          case .failure(let error): loop.failedToListen(on: device, error, port: port)
          }
        }
      }
  }

  private func failedToListen(on device: String?, _ error: any Error, port: UInt16) {
    guard listeners[device] != nil, !isClosed else { return }
    listeners[device]?.close()
    let isTaken = (error as? IOError)?.errnoCode == EADDRINUSE
    let problem =
      isTaken ? "TCP port \(port) is in use by another process" : error.plainText
    listeners[device]?.problem = problem
    log.cannotListen(on: device, problem)
    report(
      peers.filter { listeningProblem(of: $0) != nil }
        .map { PeerReport(peer: $0.name, event: .cannotAccept) })
  }

  /// Why a peer cannot connect although its settings allow it.
  func listeningProblem(of peer: PeerSettings) -> String? {
    guard peer.acceptsConnections else { return nil }
    return listeners[acceptsFromAllVRFs ? nil : peer.connection.device]?.problem
  }

  private static let keyMessage: Logger.Message =
    "cannot accept connections from a password-protected BGP peer"

  /// Updates the TCP MD5 keys of the listeners after passwords or neighbors have changed.
  func updateKeys() {
    for device in listeners.keys {
      var keys: [TCPSignature.Peers: BGPPassword] = [:]
      for peer in peers
      where peer.acceptsConnections && (acceptsFromAllVRFs || peer.connection.device == device) {
        let vrf = acceptsFromAllVRFs ? peer.connection.device : nil
        let index = vrf.flatMap { InterfaceAddresses.index(of: $0) } ?? 0
        if let peers = peer.signedPeers(links, vrf: Int32(index)) {
          keys[peers] = peer.connection.password
        }
      }
      do { try listeners[device]?.setKeys(keys) } catch { log.note(Self.keyMessage, error) }
    }
  }

  /// Tracks the routers on unnumbered links until the calling task is canceled.
  func findRouters() async {
    await withTaskGroup { [discovery, log] tasks in
      tasks.addTask {
        do {
          try await discovery.run()
        } catch {
          log.note("cannot discover routers on unnumbered links", error)
        }
      }
      for await links in discovery.changes {
        self.links = links
        updateKeys()
        tell { $0.networkChanged(now: $1) }
      }
    }
  }
}
