package import KubernetesAPI

/// The reason why the addresses of a Service moved to another node.
package enum MoveCause: String, CamelCaseValue {
  /// The previous node died.
  case death = "Death"
  /// The speaker on the previous node shut down gracefully.
  case handover = "Handover"
  /// The previous node was being drained.
  case drain = "Drain"
  /// Labels, advertisements, endpoints or interfaces changed.
  case configuration = "Configuration"
  /// A user rebalanced the addresses.
  case rebalance = "Rebalance"
  /// The speaker on the new node started, and that node won the election for the address.
  case start = "Start"
}

extension SpeakerResponse {
  /// The Services that have moved to the speaker's node since the speaker started.
  package struct RecordedMoves: Codable, Sendable, Hashable {
    /// The time when recording started.
    package var since: MicroTime
    /// The moves, in chronological order.
    package var moves: [Move]

    package init(since: Timestamp, moves: [Move]) {
      self.since = MicroTime(since)
      self.moves = moves
    }
  }

  /// A move of one Service's addresses to the speaker's node.
  package struct Move: Codable, Sendable, Hashable {
    /// The Service, as `namespace/name`.
    package var service: String
    package var addresses: [String]
    /// The node that previously announced the Service, if any.
    package var from: String?
    /// A ``MoveCause`` in lowercase, as in the `cause` label of the takeover metric.
    package var cause: String
    package var at: MicroTime
    /// An upper bound on how long the addresses had no owner. See ``ServiceL2Status/PreviousOwner``.
    package var gapMilliseconds: Int64?

    package init(
      service: NamespacedName, addresses: [String], from: String?, cause: MoveCause, at: Timestamp,
      gapMilliseconds: Int64? = nil
    ) {
      self.service = "\(service)"
      self.addresses = addresses
      self.from = from
      self.cause = cause.lowercaseValue
      self.at = MicroTime(at)
      self.gapMilliseconds = gapMilliseconds
    }
  }

  /// A captured Ethernet frame.
  package struct Frame: Codable, Sendable, Hashable {
    package var at: MicroTime
    package var interface: String
    /// The contents of the frame, with two hexadecimal digits per byte.
    package var bytes: String

    package init(at: Timestamp, interface: String, bytes: [UInt8]) {
      self.at = MicroTime(at)
      self.interface = interface
      self.bytes = bytes.map { byte in
        let digits = String(byte, radix: 16)
        return digits.count == 1 ? "0" + digits : digits
      }.joined()
    }

    /// The decoded bytes, or nil if ``bytes`` is not valid hexadecimal.
    package var data: [UInt8]? {
      let digits = Array(bytes.utf8)
      guard digits.count.isMultiple(of: 2) else { return nil }
      var data: [UInt8] = []
      for index in stride(from: 0, to: digits.count, by: 2) {
        guard
          let byte = UInt8(String(decoding: digits[index..<index + 2], as: UTF8.self), radix: 16)
        else { return nil }
        data.append(byte)
      }
      return data
    }
  }
}
