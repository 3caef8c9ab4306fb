import ClusterModel
import ErrorText
import MetalLBAPI
import NIOCore
import NIOPosix
import NetworkAddresses

#if canImport(Glibc)
  import Glibc
#elseif canImport(Darwin)
  import Darwin
#endif

extension ProbeReport.ConnectionAttempt {
  /// The timeout for a single connection attempt.
  private static let timeout = TimeAmount.seconds(2)

  /// Opens concurrent TCP connections from this machine to the given addresses and ports, and then closes them.
  static func connectAll(to addresses: [IPAddress], ports: [Int]) async -> [Self] {
    await withTaskGroup(of: Self.self) { group in
      for address in addresses {
        for port in ports { group.addTask { await connect(to: address, port: port) } }
      }
      let attempts = await group.reduce(into: [Self]()) { $0.append($1) }
      return attempts.sorted { ($0.address, $0.port) < ($1.address, $1.port) }
    }
  }

  private static func connect(to address: IPAddress, port: Int) async -> Self {
    let begin = ContinuousClock.now
    let outcome: Outcome
    do {
      let target = try SocketAddress(ipAddress: address.description, port: port)
      let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
        .channelOption(
          .tcpOption(.init(rawValue: TCP_MAXSEG)), value: .init(SpeakerQuery.markedSegmentSize)
        )
        .connectTimeout(timeout).connect(to: target).get()
      let delay = ContinuousClock.now - begin
      outcome = await acknowledgesFIN(on: channel) ? .open(after: delay) : .stalled
      try? await channel.close()
    } catch is ChannelError {
      outcome = .timedOut
    } catch let error as IOError {
      switch error.errnoCode {
      case ECONNREFUSED: outcome = .refused
      case ETIMEDOUT: outcome = .timedOut
      case EHOSTUNREACH: outcome = .unreachable("no route to host")
      case ENETUNREACH: outcome = .unreachable("network is unreachable")
      default: outcome = .unreachable(error.plainText)
      }
    } catch {
      outcome = .unreachable(error.plainText)
    }
    return await Self(
      address: address, port: port, outcome: outcome,
      source: sourceAddress(for: address, port: port))
  }

  /// Sends a FIN, which the peer's kernel acknowledges whatever the application's protocol is.
  private static func acknowledgesFIN(on channel: any Channel) async -> Bool {
    try? await channel.close(mode: .output)
    #if os(Linux)
      let deadline = NIODeadline.now() + timeout
      // The call fails once the peer has closed the connection. State 4 is TCP_FIN_WAIT1.
      while (try? await (channel as? any SocketOptionProvider)?.getTCPInfo().get())?.tcpi_state == 4
      {
        guard .now() < deadline, (try? await Task.sleep(for: .milliseconds(10))) != nil else {
          return false
        }
      }
    #endif
    return true
  }

  /// Returns the local address that the routing table selects. Connecting a UDP socket sends no packets.
  private static func sourceAddress(for address: IPAddress, port: Int) async -> IPAddress? {
    guard let target = try? SocketAddress(ipAddress: address.description, port: port),
      let channel = try? await DatagramBootstrap(group: MultiThreadedEventLoopGroup.singleton)
        .connect(to: target).get()
    else { return nil }
    let source = channel.localAddress?.ipAddress.flatMap { IPAddress($0) }
    try? await channel.close()
    return source
  }
}
