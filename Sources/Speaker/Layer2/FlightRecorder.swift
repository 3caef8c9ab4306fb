package import NetworkAddresses

/// Records the frames from just before and after an address moves to this node, for troubleshooting.
///
/// ```
///  frames about addresses that are not announced here ─────▶ ring ─┐ the last 2 s
///                                                                  ▼
///  an address starts to be announced ────────────────────────▶ recording ◀─ frames about it within 2 s
/// ```
///
/// Memory use is bounded. A flood of frames shortens the period recorded before the move, and if very many addresses
/// move at the same time, only the first ones are recorded.
package struct FlightRecorder: Sendable {
  package struct Frame: Sendable, Hashable {
    package var time: ContinuousClock.Instant
    /// The index of the interface on which the frame was sent or received.
    package var interface: Int32
    package var bytes: [UInt8]
  }

  /// How long to record before and after an address moves.
  package static let recordingWindow = Duration.seconds(2)
  /// The maximum number of frames per address.
  package static let frameLimit = 64
  package static let recordingLimit = 128
  package static let ringSize = 1024

  private struct Recording {
    var deadline: ContinuousClock.Instant
    var frames: [Frame]
  }

  private var ring: [Frame] = []
  /// The index in ``ring`` that the next frame overwrites once the ring is full.
  private var nextIndex = 0
  private var recordings: [IPAddress: Recording] = [:]
  /// The keys of ``recordings``, oldest first.
  private var recordingOrder: [IPAddress] = []
  /// The end time of the most recent recording.
  private var recordingDeadline: ContinuousClock.Instant?

  package init() {}

  /// Returns the frames recorded around the address's last move, in chronological order.
  package func frames(for address: IPAddress) -> [Frame] { recordings[address]?.frames ?? [] }

  /// Starts a recording when this node begins to announce an address.
  package mutating func startRecording(_ address: IPAddress, now: ContinuousClock.Instant) {
    if recordings[address] == nil, recordings.count >= Self.recordingLimit {
      guard let oldest = recordingOrder.first, recordings[oldest].map({ $0.deadline < now }) ?? true
      else {
        return
      }
      recordings[oldest] = nil
      recordingOrder.removeFirst()
    }
    let before = [ring[nextIndex...], ring[..<nextIndex]].joined().filter { frame in
      guard now - frame.time <= Self.recordingWindow else { return false }
      let addresses = FrameAddresses(of: frame.bytes)
      return addresses.first == address || addresses.second == address
    }
    recordingDeadline = now + Self.recordingWindow
    recordings[address] = Recording(
      deadline: now + Self.recordingWindow, frames: Array(before.suffix(Self.frameLimit / 2)))
    recordingOrder.removeAll { $0 == address }
    recordingOrder.append(address)
  }

  /// Returns whether to record a received frame. Answered requests are frequent, so they are kept only during a
  /// recording.
  package func shouldRecord(_ outcome: Layer2Responder.Outcome, now: ContinuousClock.Instant)
    -> Bool
  {
    switch outcome {
    case .replied: isRecording(now: now)
    case .ignored(.notAnnounced), .ignored(.notRequest), .ignored(.notSolicitation),
      .ignored(.probedAddress):
      true
    case .ignored: false
    }
  }

  package func isRecording(now: ContinuousClock.Instant) -> Bool {
    recordingDeadline.map { now < $0 } ?? false
  }

  /// Records a frame that was received or sent.
  package mutating func record(
    _ bytes: [UInt8], on interface: Int32, now: ContinuousClock.Instant
  ) {
    let frame = Frame(time: now, interface: interface, bytes: bytes)
    if ring.count < Self.ringSize {
      ring.append(frame)
    } else {
      ring[nextIndex] = frame
      nextIndex = (nextIndex + 1) % Self.ringSize
    }
    guard isRecording(now: now) else { return }
    let addresses = FrameAddresses(of: bytes)
    appendToRecording(frame, for: addresses.first)
    if addresses.second != addresses.first { appendToRecording(frame, for: addresses.second) }
  }

  private mutating func appendToRecording(_ frame: Frame, for address: IPAddress?) {
    guard let address, let recording = recordings[address], frame.time < recording.deadline,
      recording.frames.count < Self.frameLimit
    else { return }
    recordings[address]?.frames.append(frame)
  }
}

/// The IP addresses in a frame, extracted without decoding the whole frame. For ARP, these are the sender and the
/// target (RFC 826). A neighbor solicitation or advertisement provides only the target (RFC 4861 §4.3, §4.4).
private struct FrameAddresses {
  private(set) var first: IPAddress?
  private(set) var second: IPAddress?

  init(of frame: [UInt8]) {
    guard frame.count >= 42 else { return }
    let bytes = frame.span.bytes
    switch bytes.bigEndianUInt16(at: 12) {
    case EthernetHeader.arp:
      first = bytes.ipv4Address(at: 28).map(IPAddress.v4)
      second = bytes.ipv4Address(at: 38).map(IPAddress.v4)
    case EthernetHeader.ipv6: first = bytes.ipv6Address(at: 62).map(IPAddress.v6)
    default: break
    }
  }
}
