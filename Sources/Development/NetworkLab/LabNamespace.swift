package import NetworkAddresses

/// A network namespace that a lab created, identified by the name that `ip netns` shows.
package struct LabNamespace: Sendable, Hashable, CustomStringConvertible {
  /// The full name, in the form `<lab name>-<label>`. It is unique on this machine.
  package let name: String
  /// The namespace's name within its lab, such as `client` or `node-1`.
  package let label: String

  /// The path of the bind mount that keeps the namespace alive. Open it to get a file descriptor for `setns`.
  package var path: String { "/run/netns/\(name)" }
  package var description: String { label }

  /// The command prefix that runs a command in this namespace.
  package var commandPrefix: [String] { ["nsenter", "--net=\(path)", "--"] }

  /// Runs a command in the namespace and returns its output. Throws if the command fails.
  @discardableResult
  package func run(_ command: [String], input: String = "") async throws -> String {
    try await CommandRunner.run(commandPrefix + command, input: input)
  }

  /// Runs a command in the namespace and returns the result, even if the command fails.
  package func runUnchecked(_ command: [String], input: String = "") async throws
    -> CommandRunner.Result
  {
    try await CommandRunner.runUnchecked(commandPrefix + command, input: input)
  }

  /// Runs a batch of `ip` commands and stops at the first failure. Omit the leading `ip` from each command, as in
  /// `["link set eth0 up"]`.
  package func ip(_ commands: [String]) async throws {
    try await CommandRunner.run(
      ["ip", "-n", name, "-batch", "-"], input: commands.map { "\($0)\n" }.joined())
  }

  /// Loads nftables rules atomically.
  package func nft(_ ruleset: String) async throws {
    try await run(["nft", "-f", "-"], input: ruleset)
  }

  package func addAddress(_ address: LabAddress, to interface: String) async throws {
    try await ip([Self.addAddressCommand(address, to: interface)])
  }

  /// Brings an interface up or down. As on a real host, taking it down keeps IPv4 addresses and removes IPv6 addresses.
  package func setLink(_ interface: String, up: Bool) async throws {
    try await ip(["link set dev \(interface) \(up ? "up" : "down")"])
  }

  package func addRoute(to destination: CIDRBlock, via gateway: IPAddress) async throws {
    try await ip(["route replace \(destination) via \(gateway)"])
  }

  package func setSysctl(_ key: String, _ value: String) async throws {
    let file = "/proc/sys/\(key.split(separator: ".").joined(separator: "/"))"
    try await run(["sh", "-c", "printf %s \"$1\" > \"$2\"", "sh", value, file])
  }

  /// Returns the line that `ip -o link show` prints for an interface.
  func linkDescription(of interface: String) async throws -> String {
    try await CommandRunner.run(["ip", "-n", name, "-o", "link", "show", "dev", interface])
  }

  package func macAddress(of interface: String) async throws -> MACAddress {
    let output = try await linkDescription(of: interface)
    guard let address = MACAddress(after: "link/ether", in: output) else {
      throw LabError.invalidName(interface)
    }
    return address
  }

  static func addAddressCommand(_ address: LabAddress, to interface: String) -> String {
    // Duplicate address detection would keep an IPv6 address unusable for a second.
    let flags = address.address.family == .ipv6 ? " nodad" : ""
    return "address add \(address) dev \(interface)\(flags)"
  }
}

/// An interface address with a prefix length. Unlike `CIDRBlock`, it keeps the host bits.
package struct LabAddress: Sendable, Hashable, CustomStringConvertible {
  package var address: IPAddress
  package var prefixLength: Int

  package init(_ address: IPAddress, prefixLength: Int) {
    self.address = address
    self.prefixLength = prefixLength
  }

  /// Parses an address such as `192.0.2.1/24`. The prefix length defaults to /32 or /128.
  package init?(_ text: some StringProtocol) {
    let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
    guard let address = parts.first.flatMap({ IPAddress($0) }) else { return nil }
    var prefixLength = address.family.bitWidth
    if parts.count == 2 {
      guard let length = Int(parts[1]), 0...prefixLength ~= length else { return nil }
      prefixLength = length
    }
    self.init(address, prefixLength: prefixLength)
  }

  package var description: String { "\(address)/\(prefixLength)" }

  /// The subnet that contains the address.
  package var block: CIDRBlock? { CIDRBlock(address, prefixLength: prefixLength) }
}

extension MACAddress {
  /// Parses the word that follows a keyword in the output of `ip`, such as `link/ether` or `lladdr`.
  package init?(after keyword: String, in output: String) {
    let words = output.split(whereSeparator: \.isWhitespace).drop { $0 != keyword }
    guard let word = words.dropFirst().first else { return nil }
    self.init(word)
  }
}
