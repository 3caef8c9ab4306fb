import ErrorText
import NIOCore
import NIOPosix
package import NetworkAddresses

#if canImport(Glibc)
  import Glibc
#elseif canImport(Darwin)
  import Darwin
#endif

extension ProbeReport.ConnectionAttempt {
  /// The timeout for a single connection attempt.
  private static let timeout = TimeAmount.seconds(2)

  /// Opens concurrent TCP connections from this machine to the given addresses and ports, and then closes them.
  package static func connectAll(to addresses: [IPAddress], ports: [Int]) async -> [Self] {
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
        .connectTimeout(timeout).connect(to: target).get()
      outcome = .open(after: ContinuousClock.now - begin)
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
