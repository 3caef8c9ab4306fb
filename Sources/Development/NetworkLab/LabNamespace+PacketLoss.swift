extension LabNamespace {
  /// Drops `percent` percent of the frames that arrive at the interface, including ARP, until
  /// ``stopDroppingFrames()`` is called. With 100, the link stays up but silently drops everything.
  package func dropFrames(percent: Int, on interface: String) async throws {
    try await stopDroppingFrames()
    // The kernel rejects a comparison that is always true, so 100 percent uses an unconditional `drop`.
    try await nft(
      """
      table netdev lab-loss {
        chain \(interface) {
          type filter hook ingress device "\(interface)" priority 0
          \(percent < 100 ? "numgen random mod 100 < \(percent) drop" : "drop")
        }
      }

      """)
  }

  /// Stops dropping frames on all interfaces.
  package func stopDroppingFrames() async throws {
    // Declaring the table first lets the deletion succeed even if the table did not exist.
    try await nft("table netdev lab-loss\ndelete table netdev lab-loss\n")
  }
}
