internal import KubernetesAPI

extension Error {
  /// The shortest delay before the failed request may be repeated: the server's `Retry-After` up to five minutes, or zero.
  package var retryDelay: Duration { min(asKubernetesError?.retryAfter ?? .zero, .seconds(300)) }
}
