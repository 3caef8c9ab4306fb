/// Limits on message sizes and resource usage in the gossip protocol.
package enum Limits {
  /// The maximum size of a member's metadata, in bytes. Peers use the same limit.
  package static let maximumMetadataSize = 512
  /// The maximum length of a member name, in bytes. Kubernetes node names have at most 253 bytes.
  static let maximumNodeNameLength = 512
  /// The maximum size of a stream message in bytes, whether encrypted, compressed or decompressed. This fits a table of
  /// about 6,000 members with full metadata.
  static let maximumStreamMessageSize = 4 << 20
  /// The maximum size in bytes of one push/pull row, or of an uncompressed stream message such as a ping or an error.
  static let maximumRowSize = 8 << 10
  /// The maximum decompressed size of all parts of one datagram, in bytes. Peers fill datagrams up to 1,400 bytes.
  static let maximumDecompressedDatagramSize = 256 << 10
  /// The maximum nesting depth of compressed and compound messages. Peers use at most one level of each.
  static let maximumNestingDepth = 4
  /// The maximum number of open inbound streams.
  static let maximumInboundStreams = 64
  /// The maximum number of concurrent join attempts. Further peers are queued.
  static let maximumConcurrentJoins = 16
  /// The maximum number of concurrent pings on behalf of other members.
  static let maximumRelayedPings = 1024
  /// The maximum number of members that this member notifies directly when its own state changes. The other members
  /// receive the update through gossip.
  static let maximumDirectRecipients = 32
  /// The maximum time to wait for the leave message to spread.
  static let leaveTimeout = Duration.seconds(1)
  /// The smallest incarnation jump that is treated as forged. A refutation normally increases the incarnation by one.
  static let forgedIncarnationThreshold: UInt32 = 1 << 30
  /// The maximum size of the member table. New members are ignored while the table is full.
  static let maximumMembers = 10_000
}
