import Layer2
import LinuxNetwork
import NetworkAddresses
import Synchronization

/// Runs link probes while the event loop continues to announce addresses.
extension Layer2EventLoop {
  /// The lowest poller token for link probe sockets. It is higher than any interface socket's token.
  static let linkProbeTokenBase: UInt64 = 1 << 40

  /// Starts, continues and finishes link probes. Returns the deadline for the next call.
  func advanceLinkProbes(_ buffers: inout FrameBuffers) -> ContinuousClock.Instant? {
    let now = ContinuousClock.now
    while let (request, continuation) = daemon.linkProbeQueue.dequeue() {
      startLinkProbe(request, continuation, now: now)
    }
    for running in activeLinkProbes {
      for frame in running.probe.takeFrames(now: now) {
        send(frame.bytes, on: frame.interface, frame.family, &buffers.outgoing)
      }
      guard running.probe.isFinished else { continue }
      for socket in running.sockets.values { poller.remove(socket.socket.descriptor) }
      running.finish(makeResult(of: running.probe))
    }
    activeLinkProbes.removeAll(where: \.probe.isFinished)
    return activeLinkProbes.compactMap(\.probe.nextDeadline).min()
  }

  /// Starts a link probe, or completes it immediately if there is nothing to probe.
  private func startLinkProbe(
    _ request: LinkProbeRequest, _ continuation: LinkProbeQueue.Continuation,
    now: ContinuousClock.Instant
  ) {
    let links = daemon.interfaces.compactMap(\.responderInterface)
      .filter { $0.hasCarrier && $0.isSelected(by: request.interfaces) }.map {
        makeProbeLink(for: $0)
      }
    guard !links.isEmpty, !request.addresses.isEmpty else {
      continuation.resume(returning: LinkProbeResult())
      return
    }
    let ports = LinkProbe.sourcePorts
    linkProbePort = linkProbePort == ports.upperBound ? ports.lowerBound : linkProbePort + 1
    var generator = SystemRandomNumberGenerator()
    let running = ActiveLinkProbe(
      LinkProbe(
        request.addresses, ports: request.ports, from: linkProbePort, on: links,
        knownHosts: request.knownMACAddresses, stopsAtFirstReply: request.stopsAtFirstReply,
        destination: request.destination, now: now, using: &generator), continuation)
    if !request.ports.isEmpty {
      for link in links {
        for family in Set((request.destination.map { [$0] } ?? request.addresses).map(\.family))
        where link.addresses.contains(where: { $0.address.family == family }) {
          running.listen(on: link.interface, family, poller)
        }
      }
    }
    activeLinkProbes.append(running)
  }

  private func makeProbeLink(for interface: ResponderInterface) -> LinkProbe.Link {
    let addresses =
      interfaceMonitor.interfaces.first { $0.index == interface.index }?.addresses ?? []
    return LinkProbe.Link(interface: interface, addresses: addresses)
  }

  /// Passes received frames to all link probes.
  func forwardToLinkProbes(
    _ received: borrowing ReceivedFrames, on interface: Int32, _ buffers: inout OutgoingFrames
  ) {
    for running in activeLinkProbes {
      let now = ContinuousClock.now
      for index in 0..<received.count {
        for frame in running.probe.receive(
          received.frame(at: index), receivedOn: interface, now: now)
        {
          send(frame.bytes, on: frame.interface, frame.family, &buffers)
        }
      }
    }
  }

  /// Reads the TCP responses to SYNs. All link probes use the same token for an interface and family.
  func readLinkProbeSockets(_ token: UInt64, _ buffers: inout FrameBuffers) {
    let key = SocketKey(token: token - Self.linkProbeTokenBase)
    for socket in activeLinkProbes.compactMap({ $0.sockets[token] }) {
      do throws(LinuxError) {
        try socket.socket.receive(into: &buffers.received)
      } catch {
        // The interface went down, so the port check times out.
        continue
      }
      forwardToLinkProbes(buffers.received, on: key.interface, &buffers.outgoing)
    }
  }

  private func makeResult(of probe: LinkProbe) -> LinkProbeResult {
    let names = Dictionary(probe.links.map { ($0.interface.index, $0.interface.name) }) { name, _ in
      name
    }
    var result = LinkProbeResult()
    result.interfaces = names.values.sorted()
    result.connections = probe.connections
    result.responder = probe.responder
    result.replies = daemon.state.withLock { state in
      probe.replies.map { reply in
        LinkProbeResult.Reply(
          address: reply.address, interface: names[reply.interface] ?? "",
          macAddress: reply.macAddress,
          peerName: state.responder.peerName(for: reply.macAddress), delay: reply.delay)
      }
    }
    return result
  }
}
