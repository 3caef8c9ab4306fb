import FoundationEssentials
import KubernetesAPI
import Membership

/// Reads memberlist parameters from the optional file `config.json` in the ConfigMap `metallb-memberlist-config`.
/// These parameters override the profile.
///
/// The file is a JSON object whose keys are memberlist's field names. As in upstream, all durations are required
/// and are written as strings such as `500ms`. A missing number or Boolean is treated as 0 or false.
enum MemberlistTuning {
  /// Returns the parameters from the tuning file. Falls back to the profile if the file does not exist.
  static func parameters(_ options: GossipOptions) throws(InvalidFileError) -> MemberlistParameters
  {
    let profile = options.profileParameters
    guard FileManager.default.fileExists(atPath: options.tuningPath) else { return profile }
    return try parseFile(at: options.tuningPath) { try parameters(json: $0, base: profile) }
  }

  /// - Parameter base: Provides the parameters that have no corresponding memberlist field.
  static func parameters(
    json text: String, base: MemberlistParameters
  ) throws -> MemberlistParameters {
    let object = try JSONValue(parsing: text)
    guard object.objectValue != nil else {
      throw InvalidFileError(reason: "expected a JSON object")
    }
    let reader = Reader(object: object)
    var parameters = base
    parameters.streamTimeout = try reader.duration("TCPTimeout")
    parameters.indirectChecks = try reader.integer("IndirectChecks")
    parameters.retransmitMultiplier = try reader.integer("RetransmitMult")
    parameters.suspicionMultiplier = try reader.integer("SuspicionMult")
    parameters.suspicionMaxTimeoutMultiplier = try reader.integer("SuspicionMaxTimeoutMult")
    parameters.pushPullInterval = try reader.duration("PushPullInterval")
    parameters.probeTimeout = try reader.duration("ProbeTimeout")
    parameters.probeInterval = try reader.duration("ProbeInterval")
    parameters.usesTCPPings = try !reader.bool("DisableTcpPings")
    parameters.awarenessMaxMultiplier = try reader.integer("AwarenessMaxMultiplier")
    parameters.gossipNodes = try reader.integer("GossipNodes")
    parameters.gossipInterval = try reader.duration("GossipInterval")
    parameters.gossipToTheDeadTime = try reader.duration("GossipToTheDeadTime")
    parameters.verifiesIncoming = try reader.bool("GossipVerifyIncoming")
    parameters.verifiesOutgoing = try reader.bool("GossipVerifyOutgoing")
    parameters.isCompressionEnabled = try reader.bool("EnableCompression")
    parameters.maximumDatagramSize = try reader.integer("UDPBufferSize")
    // These two fields tune queues that this implementation does not have.
    _ = try reader.integer("HandoffQueueDepth")
    _ = try reader.duration("QueueCheckInterval")
    parameters.adaptUnreachableTimeout()
    return parameters
  }

  private struct Reader {
    let object: JSONValue

    func duration(_ name: String) throws(InvalidFileError) -> Duration {
      guard let text = object[name]?.stringValue else {
        throw InvalidFileError(reason: "\(name) must be a duration such as 500ms")
      }
      guard let duration = Duration(goDuration: text), duration >= .zero else {
        throw InvalidFileError(
          reason: "\(name) has the invalid value \(text): must be a duration such as 500ms")
      }
      return duration
    }

    func integer(_ name: String) throws(InvalidFileError) -> Int {
      guard let value = object[name], !value.isNull else { return 0 }
      // No field has a sensible value outside of this range.
      guard let number = value.integerValue, 0...1_000_000 ~= number else {
        throw InvalidFileError(reason: "\(name) must be an integer between 0 and 1000000")
      }
      return Int(number)
    }

    func bool(_ name: String) throws(InvalidFileError) -> Bool {
      guard let value = object[name], !value.isNull else { return false }
      guard let bool = value.boolValue else {
        throw InvalidFileError(reason: "\(name) must be true or false")
      }
      return bool
    }
  }
}

extension GossipOptions {
  /// The parameters that apply without a tuning file.
  var profileParameters: MemberlistParameters {
    switch (profile, usesWANProfile) {
    case (.fast, _): .fast
    case (.upstream, true): .wan
    case (.upstream, false): .lan
    }
  }
}
