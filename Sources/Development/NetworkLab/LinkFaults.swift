/// Faults that a lab can inject into a link, implemented as nftables rules in the receiving namespace.
package enum LinkFaults {
  /// Returns rules that drop a percentage of all frames that arrive at an interface, including ARP.
  ///
  /// - Parameter percent: 0 to 100. With 100, the link stays up but silently drops everything.
  static func lossRuleset(percent: Int, interface: String) -> String {
    // The kernel rejects a comparison that is always true.
    """
    table netdev lab-loss {
      chain \(interface) {
        type filter hook ingress device "\(interface)" priority 0
        \(percent < 100 ? "numgen random mod 100 < \(percent) drop" : "drop")
      }
    }

    """
  }
}

extension LabNamespace {
  /// Drops `percent` percent of the frames that arrive at the interface, until `stopDroppingFrames` is called.
  package func dropFrames(percent: Int, on interface: String) async throws {
    try await stopDroppingFrames()
    try await nft(LinkFaults.lossRuleset(percent: percent, interface: interface))
  }

  /// Stops dropping frames on all interfaces.
  package func stopDroppingFrames() async throws {
    // Declaring the table first lets the deletion succeed when there was none.
    try await nft("table netdev lab-loss\ndelete table netdev lab-loss\n")
  }
}
