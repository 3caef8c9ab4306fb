import BGP
import NetworkAddresses
import Testing

/// Tests next-hop selection on a node that has a loopback interface and reaches the router through `eth0`.
struct NextHopSelectorTests {
  struct Row: Sendable, CustomTestStringConvertible {
    var testDescription: String
    var local = "10.0.0.5"
    var distance = PeerLink.Distance.onLink
    /// The node's addresses in CIDR notation. The prefix `lo ` puts an address on the loopback interface, and an
    /// optional suffix (`unusable`, `secondary` or `leased`) sets its state.
    var addresses: [String]
    var nodeAddresses: [String] = []
    var isSourceAddressConfigured = false
    var currentNextHop: String?
    var expectedIPv4NextHop: String?
    var expectedIPv6NextHop: String?
    var expectedLinkLocal: String?
  }

  private static let loopbackAddresses = ["lo 127.0.0.1/8", "lo ::1/128"]

  private static func parseLocalAddress(_ text: String) -> LocalAddress? {
    var words = text.split(separator: " ")
    let interface = words.first == "lo" ? "lo" : "eth0"
    if interface == "lo" { words.removeFirst() }
    let parts = words[0].split(separator: "/")
    guard let address = IPAddress(parts[0]), let length = Int(parts[1]) else { return nil }
    let state = words.dropFirst().first
    return LocalAddress(
      address, prefixLength: length, interface: interface, isUsable: state != "unusable",
      isSecondary: state == "secondary", isLeased: state == "leased")
  }

  @Test(arguments: [
    Row(
      testDescription: "dual stack", addresses: ["10.0.0.5/24", "fd00::5/64", "fe80::5/64"],
      expectedIPv4NextHop: "10.0.0.5", expectedIPv6NextHop: "fd00::5", expectedLinkLocal: "fe80::5"),
    Row(testDescription: "no IPv6", addresses: ["10.0.0.5/24"], expectedIPv4NextHop: "10.0.0.5"),
    Row(
      testDescription: "from a loopback interface", local: "10.255.0.5", distance: .remote,
      addresses: ["lo 10.255.0.5/32", "10.0.0.5/24", "fd00::5/64", "fe80::5/64"],
      expectedIPv4NextHop: "10.255.0.5", expectedIPv6NextHop: "fd00::5"),
    Row(
      testDescription: "from a loopback interface with both families", local: "10.255.0.5",
      distance: .remote, addresses: ["lo 10.255.0.5/32", "lo fd00:255::5/128", "10.0.0.5/24"],
      expectedIPv4NextHop: "10.255.0.5", expectedIPv6NextHop: "fd00:255::5"),
    Row(
      testDescription: "the node's address, on a loopback interface", local: "10.255.0.5",
      distance: .remote, addresses: ["lo 10.255.0.5/32", "lo fd00:255::5/128", "fd00::5/64"],
      nodeAddresses: ["fd00:255::5"], expectedIPv4NextHop: "10.255.0.5",
      expectedIPv6NextHop: "fd00:255::5"),
    Row(
      testDescription: "no IPv6 address except ::1", local: "10.255.0.5", distance: .remote,
      addresses: ["lo 10.255.0.5/32", "10.0.0.5/24"], expectedIPv4NextHop: "10.255.0.5"),
    Row(
      testDescription: "an on-link router gets an on-link next hop", local: "10.255.0.5",
      addresses: ["lo 10.255.0.5/32", "lo fd00:255::5/128", "fd00::5/64"],
      expectedIPv4NextHop: "10.255.0.5", expectedIPv6NextHop: "fd00::5"),
    Row(
      testDescription: "a floating address is skipped",
      addresses: ["10.0.0.5/24", "fd00::1/128", "fd00::5/64"],
      expectedIPv4NextHop: "10.0.0.5", expectedIPv6NextHop: "fd00::5"),
    Row(
      testDescription: "only a floating address", addresses: ["10.0.0.5/24", "fd00::1/128"],
      expectedIPv4NextHop: "10.0.0.5"),
    Row(
      testDescription: "a /128 node address", addresses: ["10.0.0.5/32", "fd00::1/128"],
      nodeAddresses: ["10.0.0.5", "fd00::1"], expectedIPv4NextHop: "10.0.0.5",
      expectedIPv6NextHop: "fd00::1"),
    Row(
      testDescription: "a leased /128 address",
      addresses: ["10.0.0.5/24", "fd00::1/128 leased"],
      expectedIPv4NextHop: "10.0.0.5", expectedIPv6NextHop: "fd00::1"),
    Row(
      testDescription: "Service addresses are skipped",
      addresses: ["10.0.0.5/24", "fd99::1/64", "fdaa::5/64"],
      expectedIPv4NextHop: "10.0.0.5", expectedIPv6NextHop: "fdaa::5"),
    Row(
      testDescription: "tentative, deprecated and duplicate addresses are skipped",
      addresses: ["10.0.0.5/24", "fd00::1/64 unusable", "fd00::5/64"],
      expectedIPv4NextHop: "10.0.0.5",
      expectedIPv6NextHop: "fd00::5"),
    Row(
      testDescription: "temporary addresses are skipped",
      addresses: ["10.0.0.5/24", "fd00::1/64 secondary", "fd00::5/64 leased"],
      expectedIPv4NextHop: "10.0.0.5", expectedIPv6NextHop: "fd00::5"),
    Row(
      testDescription: "the kernel chose a floating source address", local: "fd00::2",
      addresses: ["fd00::2/128", "fd00::5/64", "10.0.0.5/24"], expectedIPv4NextHop: "10.0.0.5",
      expectedIPv6NextHop: "fd00::5"),
    Row(
      testDescription: "a configured source address", local: "10.0.0.6",
      addresses: ["10.0.0.5/24", "10.0.0.6/24 secondary"], isSourceAddressConfigured: true,
      expectedIPv4NextHop: "10.0.0.6"),
    Row(
      testDescription: "the peer's subnet is preferred", local: "fd00::2",
      addresses: ["fd00::2/128", "fa00::5/64", "fd00::5/64"], expectedIPv6NextHop: "fd00::5"),
    Row(
      testDescription: "the current next hop is kept",
      addresses: ["10.0.0.5/24", "fd00::3/64", "fd00::5/64"],
      currentNextHop: "fd00::5", expectedIPv4NextHop: "10.0.0.5", expectedIPv6NextHop: "fd00::5"),
    Row(
      testDescription: "a router on this node", local: "127.0.0.1", distance: .sameNode,
      addresses: ["10.0.0.5/24", "fd00::5/64", "172.17.0.1/16"], nodeAddresses: ["10.0.0.5"],
      expectedIPv4NextHop: "10.0.0.5"),
    Row(
      testDescription: "unnumbered", local: "fe80::5", addresses: ["fe80::5/64", "fd00::5/64"],
      expectedIPv6NextHop: "fe80::5", expectedLinkLocal: "fe80::5"),
    Row(
      testDescription: "two link-local addresses",
      addresses: ["10.0.0.5/24", "fd00::5/64", "fe80::5/64", "fe80::1/64"],
      expectedIPv4NextHop: "10.0.0.5", expectedIPv6NextHop: "fd00::5"),
  ])
  func `The next hop is a stable address of this node that the router can reach`(
    row: Row
  ) throws {
    func parse(_ text: String?) -> IPAddress? { text.flatMap { IPAddress($0) } }
    let local = try #require(IPAddress(row.local))
    let remote = try #require(IPAddress(local.family == .ipv4 ? "10.0.0.1" : "fd00::1:1"))
    let link = PeerLink(
      interface: row.distance == .sameNode ? "lo" : "eth0", distance: row.distance)
    let knownAddresses = NodeAndPoolAddresses(
      nodeAddresses: Set(row.nodeAddresses.compactMap { IPAddress($0) }),
      poolRanges: [AddressRange("fd99::/64")].compactMap(\.self))
    let selector = NextHopSelector(
      from: local, to: remote, over: link,
      among: (Self.loopbackAddresses + row.addresses).compactMap(Self.parseLocalAddress),
      knownAddresses,
      isSourceAddressConfigured: row.isSourceAddressConfigured)
    let current = parse(row.currentNextHop)
    #expect(selector.address(for: .ipv4, current: current) == parse(row.expectedIPv4NextHop))
    #expect(selector.address(for: .ipv6, current: current) == parse(row.expectedIPv6NextHop))
    #expect(selector.linkLocal.map { "\($0)" } == row.expectedLinkLocal)
  }
}
