import Layer2
import LinuxNetwork
import NetworkAddresses
import Synchronization

/// Runs link inquiries alongside announcing.
extension AnnouncerLoop {
  /// The base of the poller tokens for inquiries, above all tokens of interface sockets.
  static let inquiryTokens: UInt64 = 1 << 40

  /// Starts, continues or finishes an inquiry. Returns when this method must be called next.
  func advanceInquiry(_ buffers: inout FrameBuffers) -> ContinuousClock.Instant? {
    let now = ContinuousClock.now
    if inquiry == nil { beginInquiry(now: now) }
    guard let running = inquiry else { return nil }
    sendInquiry(running.takeFrames(now: now), &buffers)
    guard running.core.isOver else { return running.core.next }
    for socket in running.sockets.values { poller.remove(socket.socket.descriptor) }
    running.finish(testimony(running.core))
    inquiry = nil
    // Another inquiry may be queued.
    return now
  }

  private func beginInquiry(now: ContinuousClock.Instant) {
    guard let (question, answer) = announcer.inquiries.next() else { return }
    let links = announcer.interfaces.compactMap(\.responderInterface)
      .filter { $0.hasCarrier && $0.isSelected(by: question.interfaces) }.map { link(of: $0) }
    guard !links.isEmpty, !question.addresses.isEmpty else {
      answer.resume(returning: LinkTestimony())
      return
    }
    var generator = SystemRandomNumberGenerator()
    let running = RunningInquiry(
      LinkInquiry(
        question.addresses, ports: question.ports, on: links, hosts: question.hosts,
        isSparing: question.isSparing, node: question.node, now: now, using: &generator), answer)
    if !question.ports.isEmpty {
      for link in links {
        for family in Set(question.addresses.map(\.family)) where link.source(family) != nil {
          let token = SocketKey(interface: link.interface.index, family: family).token
          running.listen(
            link.interface.index, family, token: Self.inquiryTokens | token, poller)
        }
      }
    }
    inquiry = running
  }

  private func link(of interface: ResponderInterface) -> LinkInquiry.Link {
    let addresses = monitor.interfaces.first { $0.index == interface.index }?.addresses ?? []
    var link = LinkInquiry.Link(interface: interface)
    for candidate in addresses where candidate.isUsable {
      switch candidate.address {
      case .v4(let address): link.ipv4Address = link.ipv4Address ?? address
      case .v6(let address) where !address.isLinkLocal:
        link.ipv6Address = link.ipv6Address ?? address
      case .v6: break
      }
    }
    return link
  }

  private func sendInquiry(_ frames: [LinkInquiry.Frame], _ buffers: inout FrameBuffers) {
    for frame in frames {
      guard let box = sockets[SocketKey(interface: frame.interface, family: frame.family)] else {
        continue
      }
      buffers.outgoing.removeAll()
      buffers.outgoing.bytes += frame.bytes
      buffers.outgoing.endFrame()
      _ = send(buffers.outgoing, on: box)
    }
  }

  /// Passes received frames to the current inquiry.
  func hearInquiry(
    _ received: borrowing ReceivedFrames, on interface: Int32, _ buffers: inout OutgoingFrames
  ) {
    guard let running = inquiry else { return }
    let now = ContinuousClock.now
    for index in 0..<received.count {
      for frame in running.receive(received.frame(index), arrivedOn: interface, now: now) {
        guard let box = sockets[SocketKey(interface: frame.interface, family: frame.family)] else {
          continue
        }
        buffers.removeAll()
        buffers.bytes += frame.bytes
        buffers.endFrame()
        _ = send(buffers, on: box)
      }
    }
  }

  /// Reads the responses to SYNs.
  func readInquiry(_ token: UInt64, _ buffers: inout FrameBuffers) {
    guard let socket = inquiry?.sockets[token] else { return }
    do throws(LinuxError) {
      try socket.socket.receive(into: &buffers.received)
    } catch {
      // The interface went down, so the port check times out.
      return
    }
    hearInquiry(buffers.received, on: socket.interface, &buffers.outgoing)
  }

  private func testimony(_ core: LinkInquiry) -> LinkTestimony {
    let names = Dictionary(core.links.map { ($0.interface.index, $0.interface.name) }) { name, _ in
      name
    }
    var testimony = LinkTestimony()
    testimony.interfaces = names.values.sorted()
    testimony.connections = core.connections
    testimony.replies = announcer.state.withLock { state in
      core.replies.map { reply in
        LinkTestimony.Reply(
          address: reply.address, interface: names[reply.interface] ?? "",
          hardwareAddress: reply.hardwareAddress,
          peer: state.responder.peer(reply.hardwareAddress), delay: reply.delay)
      }
    }
    return testimony
  }
}
