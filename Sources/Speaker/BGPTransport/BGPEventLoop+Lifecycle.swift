import BGP
import ErrorText
import Glibc
import LinuxNetwork
import Logging
import NIOCore
import NIOPosix
import NetworkAddresses

extension BGPEventLoop {
  /// The interval between attempts to acquire the lock while another speaker holds it.
  private static let lockRetryInterval = TimeAmount.milliseconds(100)

  /// Starts the loop. It stays idle without peers.
  func start(with configuration: BGPDaemon.Configuration) {
    self.configuration = configuration
    activateIfPossible()
  }

  /// Starts connecting once there are peers and no other speaker in the network namespace has sessions.
  ///
  /// Two speakers with the same address would keep resetting each other's sessions, because a router closes the old
  /// session when a new connection arrives.
  func activateIfPossible() {
    guard let configuration, !isClosed, !stateMachine.isShutDown, !isActive, !peers.isEmpty else {
      return
    }
    if let name = configuration.lockName {
      do {
        guard let lock = try NamespaceLock(name) else {
          if lockRetryTask == nil {
            log.warn("another speaker on this node holds the BGP sessions; waiting for it to exit")
          }
          lockRetryTask?.cancel()
          lockRetryTask = eventLoop.scheduleTask(in: Self.lockRetryInterval) {
            self.assumeIsolated { $0.activateIfPossible() }
          }
          return
        }
        self.lock = consume lock
      } catch {
        log.warn(
          "cannot determine whether another speaker on this node holds BGP sessions", error: error)
      }
    }
    isActive = true
    lockRetryTask = nil
    updateListeners()
    dispatch { $0.start(now: $1) }
  }

  /// Releases the lock after the last peer is removed, so that another speaker can acquire it.
  func pause() {
    isActive = false
    lockRetryTask?.cancel()
    lockRetryTask = nil
    dispatch { stateMachine, _ in
      stateMachine.pause()
      return []
    }
    lock = nil
  }

  /// Opens a listener in each VRF where a peer is allowed to connect, and closes all other listeners. Called whenever
  /// the peers or the interfaces change.
  func updateListeners() {
    let accepting = peers.filter(\.acceptsConnections)
    let previousErrors = accepting.map(listenError)
    defer { reportListenErrors(of: accepting, differingFrom: previousErrors) }
    var wanted: Set<String?> = []
    if isActive, !isClosed, configuration?.listeningPort != nil, !accepting.isEmpty {
      acceptsFromAllVRFs = (try? KernelParameter.readInteger("net/ipv4/tcp_l3mdev_accept")) == 1
      wanted = acceptsFromAllVRFs ? [nil] : Set(accepting.map(\.connection.device))
    }
    func index(of device: String?) -> Int32? { device.flatMap { NetworkInterface.index(of: $0) } }
    for (device, listener) in listeners
    where !wanted.contains(device) || listener.deviceIndex != index(of: device) {
      listeners[device]?.close()
      listeners.removeValue(forKey: device)
    }
    // Open the default VRF's listener first. It could not bind the port if another listener had already bound the
    // same port on a non-VRF interface.
    let new = wanted.subtracting(listeners.keys).sorted { ($0 ?? "") < ($1 ?? "") }
    for device in new { listeners[device] = BGPListener(deviceIndex: index(of: device)) }
    updateMD5Keys()
    for device in new { listen(on: device) }
  }

  /// Makes a single attempt to listen. Retrying could take the port from a routing daemon while that daemon restarts.
  private func listen(on device: String?, at host: IPAddress = .v6(.unspecified)) {
    guard let port = configuration?.listeningPort,
      let address = try? SocketAddress(host, port: port)
    else { return }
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
              try loop.listeners[device]?.attach(channel)
            } catch {
              loop.log.warn(Self.md5KeyErrorMessage, error: error)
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
      .bind(to: address).whenComplete { result in
        self.assumeIsolated { loop in
          switch result {
          case .success(let channel):
            // The last peer in the VRF may have been removed in the meantime.
            if loop.listeners[device]?.channel !== channel { channel.close(promise: nil) }
          // Fall back to IPv4 if the kernel does not support IPv6.
          case .failure(let error as IOError)
          where error.errnoCode == EAFNOSUPPORT && host.family == .ipv6:
            loop.listen(on: device, at: .v4(.unspecified))
          case .failure(let error): loop.handleListenFailure(on: device, error, port: port)
          }
        }
      }
  }

  private func handleListenFailure(on device: String?, _ error: any Error, port: UInt16) {
    guard listeners[device] != nil, !isClosed else { return }
    listeners[device]?.close()
    let failure: ListenFailure =
      if (error as? IOError)?.errnoCode == EADDRINUSE {
        .portInUse(port)
      } else if (error as? IOError)?.errnoCode == EACCES {
        .notPermitted(port)
      } else if let device, (error as? LinuxError)?.code == ENODEV {
        .noDevice(device)
      } else {
        .system(error.plainText)
      }
    let previousErrors = peers.map(listenError)
    listeners[device]?.listenError = failure
    log.recordListenFailure(on: device, reason: failure)
    reportListenErrors(of: peers, differingFrom: previousErrors)
  }

  private func reportListenErrors(of peers: [PeerSettings], differingFrom old: [ListenFailure?]) {
    let changed = zip(peers, old).filter { listenError(of: $0.0) != $0.1 }
    guard !changed.isEmpty else { return }
    report(changed.map { PeerReport(peer: $0.0.name, event: .listenErrorChanged) })
  }

  /// Returns the listener error that prevents a peer from connecting. Returns nil if there is no error or the peer
  /// is not allowed to connect.
  func listenError(of peer: PeerSettings) -> ListenFailure? {
    guard peer.acceptsConnections else { return nil }
    return listeners[acceptsFromAllVRFs ? nil : peer.connection.device]?.listenError
  }

  private static let md5KeyErrorMessage: Logger.Message =
    "cannot accept connections from a password-protected BGP peer"

  /// Updates the TCP MD5 keys of the listeners after passwords or neighbors have changed.
  func updateMD5Keys() {
    for device in listeners.keys {
      var keys: [TCPMD5Signature.PeerRange: BGPPassword] = [:]
      for peer in peers
      where peer.acceptsConnections && (acceptsFromAllVRFs || peer.connection.device == device) {
        let vrf = acceptsFromAllVRFs ? peer.connection.device : nil
        let index = vrf.flatMap { NetworkInterface.index(of: $0) } ?? 0
        if let peers = peer.md5Peers(unnumberedLinks: unnumberedLinks, vrfIndex: index) {
          keys[peers] = peer.connection.password
        }
      }
      do { try listeners[device]?.setMD5Keys(keys) } catch {
        log.warn(Self.md5KeyErrorMessage, error: error)
      }
    }
  }

  /// The interfaces of the unnumbered peers.
  var unnumberedInterfaces: Set<String> {
    Set(peers.compactMap { if case .interface(let name) = $0.endpoint { name } else { nil } })
  }

  /// Tracks the routers on unnumbered links until the calling task is canceled.
  func discoverRouters() async {
    defer { (routerDiscovery, unnumberedLinks) = (nil, [:]) }
    do {
      let discovery = try RouterDiscoveryDaemon(
        interfaces: unnumberedInterfaces, namespace: configuration?.namespace)
      routerDiscovery = discovery
      async let running: Void = discovery.run()
      for await links in discovery.changes {
        unnumberedLinks = links
        updateListeners()
        dispatch { $0.networkChanged(now: $1) }
      }
      try await running
    } catch {
      log.warn("cannot discover routers on unnumbered links", error: error)
    }
  }
}
