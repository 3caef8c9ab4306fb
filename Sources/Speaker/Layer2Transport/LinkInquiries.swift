import Layer2
import LinuxNetwork
import NetworkAddresses
import Synchronization

/// The inquiries queued for the announcer's thread, which runs them one at a time.
final class LinkInquiries: Sendable {
  typealias Answer = CheckedContinuation<LinkTestimony, Never>

  private struct State {
    var waiting: [(question: LinkQuestion, answer: Answer)] = []
    var hasEnded = false
  }

  private let state = Mutex(State())

  /// Queues an inquiry. Returns false if the thread has already exited.
  func add(_ question: LinkQuestion, _ answer: Answer) -> Bool {
    state.withLock { state in
      guard !state.hasEnded else { return false }
      state.waiting.append((question, answer))
      return true
    }
  }

  func next() -> (question: LinkQuestion, answer: Answer)? {
    state.withLock { $0.waiting.isEmpty ? nil : $0.waiting.removeFirst() }
  }

  /// Completes all queued inquiries with an empty result, after the thread has exited.
  func end() {
    let rest = state.withLock { state in
      state.hasEnded = true
      defer { state.waiting = [] }
      return state.waiting
    }
    for (_, answer) in rest { answer.resume(returning: LinkTestimony()) }
  }
}

/// The inquiry in progress, with its own sockets for responses to SYNs. It is confined to the announcer's thread.
final class RunningInquiry {
  private(set) var core: LinkInquiry
  private let answer: LinkInquiries.Answer
  /// The sockets by poller token, one per interface and family. They are closed with the inquiry.
  private(set) var sockets: [UInt64: InquirySocket] = [:]
  private var isAnswered = false

  init(_ core: LinkInquiry, _ answer: LinkInquiries.Answer) {
    self.core = core
    self.answer = answer
  }

  deinit {
    // The thread exited during the inquiry.
    if !isAnswered { answer.resume(returning: LinkTestimony()) }
  }

  /// Opens a socket for the responses to SYNs. If that fails, the ports are reported as silent.
  func listen(
    _ interface: Int32, _ family: AddressFamily, token: UInt64, _ poller: borrowing Poller
  ) {
    guard
      let socket = try? PacketSocket(
        interface: interface, filter: .tcp(family, toPort: core.sourcePort),
        receiveBufferSize: 1 << 16),
      (try? poller.add(socket.descriptor, token: token)) != nil
    else { return }
    sockets[token] = InquirySocket(socket, interface: interface)
  }

  func takeFrames(now: ContinuousClock.Instant) -> [LinkInquiry.Frame] {
    core.takeFrames(now: now)
  }

  func receive(
    _ frame: RawSpan, arrivedOn interface: Int32, now: ContinuousClock.Instant
  ) -> [LinkInquiry.Frame] {
    core.receive(frame, arrivedOn: interface, now: now)
  }

  func finish(_ testimony: LinkTestimony) {
    isAnswered = true
    answer.resume(returning: testimony)
  }
}

/// Wraps a noncopyable socket so that it can be stored in a dictionary.
final class InquirySocket {
  let socket: PacketSocket
  let interface: Int32

  init(_ socket: consuming PacketSocket, interface: Int32) {
    self.socket = socket
    self.interface = interface
  }
}
