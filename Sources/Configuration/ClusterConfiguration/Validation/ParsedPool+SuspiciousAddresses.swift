import NetworkAddresses

/// Detects addresses in a pool that are valid but most likely a mistake.
extension ParsedPool {
  /// A message for each suspicious entry, with the entry's index in the address list.
  package var suspiciousAddresses: [(index: Int, message: String)] {
    zip(ranges, notations).enumerated().compactMap { index, entry in
      let (range, notation) = entry
      let message =
        Self.reachabilityWarning(for: range) ?? Self.hostBitsWarning(for: range, notation: notation)
      return message.map { (index, "\"\(notation)\" \($0)") }
    }
  }

  /// The IANA special-purpose address blocks that no router forwards to a node.
  private static let unreachableRanges: [(block: AddressRange, name: String)] = [
    ("0.0.0.0/8", "\"this network\" addresses"), ("127.0.0.0/8", "loopback addresses"),
    ("169.254.0.0/16", "link-local addresses"), ("224.0.0.0/4", "multicast addresses"),
    ("255.255.255.255/32", "the broadcast address"), ("::/127", "the loopback address"),
    ("fe80::/10", "link-local addresses"), ("ff00::/8", "multicast addresses"),
  ].compactMap { text, name in AddressRange(text).map { ($0, name) } }

  private static func reachabilityWarning(for range: AddressRange) -> String? {
    guard let (block, name) = unreachableRanges.first(where: { $0.block.overlaps(range) }) else {
      return nil
    }
    let isInside = block.contains(range.first) && block.contains(range.last)
    return
      "\(isInside ? "consists of" : "contains") \(name), which clients cannot reach: use unused addresses from your network"
  }

  /// Returns a warning if a CIDR has host bits set. The host bits are ignored, so the pool covers the whole block.
  private static func hostBitsWarning(for range: AddressRange, notation: String) -> String? {
    guard let block = CIDRBlock(notation),
      let specified = IPAddress(notation.prefix { $0 != "/" })?.unmapped, specified != range.first
    else { return nil }
    return
      "has host bits set and covers all of \(range.first)-\(range.last): use \(block) if that is intended, or a range such as \(specified)-\(range.last)"
  }
}
