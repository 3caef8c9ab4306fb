import KubernetesAPI
import LegacyConfiguration
import MetalLBAPI

extension ConfiguredBFDProfile {
  /// Checks the same value ranges as the CRD schema.
  /// - Throws: The first error, in field order.
  init(_ profile: BFDProfile) throws(FieldError) {
    let spec = profile.spec ?? BFDProfile.Spec()
    name = profile.metadata.name
    source = ConfigurationObject(profile)
    receiveInterval = spec.receiveInterval
    transmitInterval = spec.transmitInterval
    detectMultiplier = spec.detectMultiplier
    echoInterval = spec.echoInterval
    echoMode = spec.echoMode ?? false
    passiveMode = spec.passiveMode ?? false
    minimumTTL = spec.minimumTtl
    try Self.check(receiveInterval, 10...60_000, field: "spec.receiveInterval")
    try Self.check(transmitInterval, 10...60_000, field: "spec.transmitInterval")
    try Self.check(detectMultiplier, 2...255, field: "spec.detectMultiplier")
    try Self.check(echoInterval, 10...60_000, field: "spec.echoInterval")
    try Self.check(minimumTTL, 1...254, field: "spec.minimumTtl")
  }

  /// An entry of the ConfigMap.
  init(
    _ profile: BFDProfileEntry, source: ConfigurationObject
  ) throws(FieldError) {
    do {
      try self.init(profile.bfdProfile(namespace: ""))
    } catch {
      throw FieldError(error.reason, field: error.field.legacyKeyPath, error.message)
    }
    self.source = source
  }

  private static func check(
    _ value: UInt32?, _ range: ClosedRange<UInt32>, field: String
  ) throws(FieldError) {
    guard let value, !range.contains(value) else { return }
    throw FieldError(
      .invalidBFDProfile, field: field,
      "\(value) is out of range: must be between \(range.lowerBound) and \(range.upperBound)")
  }
}
