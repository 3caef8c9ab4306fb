import LinuxNetwork
import NetworkAddresses

/// Reads the current networks on this node's links from the kernel.
enum LinkNetworks {
  /// The current networks, or an empty array if they cannot be read.
  static var present: [CIDRBlock] {
    ((try? NetworkInterface.all()) ?? []).flatMap(\.addresses)
      .compactMap { CIDRBlock($0.address, prefixLength: $0.prefixLength) }
  }
}
