import KubernetesAPI
import LegacyConfiguration
import MetalLBAPI

extension ConfiguredBFDProfile {
  /// Validates a BFDProfile against the same value ranges as the CRD schema.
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
    try checkRange(receiveInterval, 10...60_000, .invalidBFDProfile, field: "spec.receiveInterval")
    try checkRange(
      transmitInterval, 10...60_000, .invalidBFDProfile, field: "spec.transmitInterval")
    try checkRange(detectMultiplier, 2...255, .invalidBFDProfile, field: "spec.detectMultiplier")
    try checkRange(echoInterval, 10...60_000, .invalidBFDProfile, field: "spec.echoInterval")
    try checkRange(minimumTTL, 1...254, .invalidBFDProfile, field: "spec.minimumTtl")
  }

  /// Validates an entry of the legacy ConfigMap.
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
}
