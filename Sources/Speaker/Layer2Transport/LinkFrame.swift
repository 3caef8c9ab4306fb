/// A frame that this node sent or received on a link.
package struct LinkFrame: Sendable, Hashable {
  package var time: ContinuousClock.Instant
  /// The name of the interface.
  package var interface: String
  package var bytes: [UInt8]
}
