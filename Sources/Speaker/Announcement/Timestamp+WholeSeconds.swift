package import KubernetesAPI

extension Timestamp {
  /// The timestamp truncated to whole seconds, which is the precision stored in objects. Truncate a time before
  /// comparing it with a stored one.
  package var inWholeSeconds: Timestamp { Timestamp(seconds: microseconds / 1_000_000) }
}
