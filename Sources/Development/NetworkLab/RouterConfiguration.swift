package import NetworkAddresses

/// The addresses and ASNs that adapt the files in `samples/routers` to a lab.
package struct RouterConfiguration: Sendable, Hashable {
  package struct Neighbor: Sendable, Hashable {
    package var address: IPAddress
    package var asn: UInt32

    package init(address: IPAddress, asn: UInt32) {
      self.address = address
      self.asn = asn
    }
  }

  /// The router's address, which is also its router ID.
  package var address: IPv4Address
  package var asn: UInt32
  package var neighbors: [Neighbor]

  package init(address: IPv4Address, asn: UInt32, neighbors: [Neighbor]) {
    self.address = address
    self.asn = asn
    self.neighbors = neighbors
  }

  /// Reads the sample for a router, and replaces its addresses, names and ASNs. Each line about the sample's first
  /// node is repeated for every neighbor.
  package func text(for software: RouterSoftware) throws(LabError) -> String {
    let lines = try Self.sampleLines(of: "\(software.rawValue).conf").flatMap { line -> [String] in
      let isAboutLaterNode = line.contains("192.0.2.12") || line.contains("192.0.2.13")
      if isAboutLaterNode { return [] }
      guard line.contains("192.0.2.11") else {
        return [line.replacing("192.0.2.1", with: "\(address)").replacing("64512", with: "\(asn)")]
      }
      return zip(1..., neighbors).map { number, neighbor in
        line.replacing("192.0.2.11", with: "\(neighbor.address)")
          .replacing("64513", with: "\(neighbor.asn)")
          .replacing("node1", with: "node\(number)")
      }
    }
    return lines.joined(separator: "\n")
  }

  /// Reads the sample's kernel settings. In a key, `*` matches every interface, as well as `all` and `default`.
  static func sysctls() throws(LabError) -> [(key: String, value: String)] {
    try sampleLines(of: "sysctl.conf").compactMap { line in
      guard !line.hasPrefix("#"), let separator = line.firstRange(of: " = ") else { return nil }
      return (String(line[..<separator.lowerBound]), String(line[separator.upperBound...]))
    }
  }

  /// Returns the path of a file in `samples/routers`.
  package static func samplePath(_ name: String) -> String {
    "\(LabFiles.checkoutDirectory)/samples/routers/\(name)"
  }

  private static func sampleLines(of name: String) throws(LabError) -> [String] {
    try LabFiles.read(samplePath(name))
      .split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
  }
}
