import GoldenFiles
import KubernetesAPI
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import ClusterConfiguration

struct PoolValidationTests {
  typealias Allocation = IPAddressPool.ServiceAllocation
  typealias Requirement = LabelSelector.Requirement

  struct Row: Sendable, CustomTestStringConvertible {
    var rule: String
    var pool: IPAddressPool
    var expectedReason: FieldError.Reason
    var expectedField: String
    var expectedMessage: String
    var testDescription: String { "\(rule) \(expectedReason)" }

    init(
      _ rule: String, _ pool: IPAddressPool, _ expectedReason: FieldError.Reason,
      _ expectedField: String,
      _ expectedMessage: String
    ) {
      self.rule = rule
      self.pool = pool
      self.expectedReason = expectedReason
      self.expectedField = expectedField
      self.expectedMessage = expectedMessage
    }
  }

  static func poolWithRequirement(_ requirement: Requirement) -> IPAddressPool {
    pool(
      "a", ["10.0.0.0/24"],
      allocation: Allocation(
        namespaceSelectors: [LabelSelector(matchExpressions: [requirement])]))
  }

  static let rows: [Row] = [
    Row("no name", pool("", ["10.0.0.0/24"]), .missingName, "metadata.name", "name"),
    Row("empty list", pool("a", []), .noAddresses, "spec.addresses", "CIDR"),
    Row(
      "malformed", pool("a", ["10.0.0.0/24", "x"]), .invalidAddress, "spec.addresses[1]", "\"x\""),
    Row("long prefix", pool("a", ["10.0.0.0/33"]), .invalidAddress, "spec.addresses[0]", "\"33\""),
    Row(
      "reversed range", pool("a", ["10.0.0.9-10.0.0.1"]), .invalidAddress, "spec.addresses[0]",
      "10.0.0.9-10.0.0.1"),
    Row(
      "mixed families", pool("a", ["10.0.0.1-fd00::1"]), .invalidAddress, "spec.addresses[0]",
      "fd00::1"),
    Row(
      "leading zero", pool("a", ["010.0.0.0/24"]), .invalidAddress, "spec.addresses[0]",
      "\"010.0.0.0\""),
    Row(
      "zone", pool("a", ["fe80::1%eth0/64"]), .invalidAddress, "spec.addresses[0]",
      "\"fe80::1%eth0\""
    ),
    Row(
      "leading space", pool("a", [" 10.0.0.0/24"]), .invalidAddress, "spec.addresses[0]",
      "\" 10.0.0.0/24\""),
    Row("empty string", pool("a", [""]), .invalidAddress, "spec.addresses[0]", "\"\""),
    Row(
      "CIDR and range", pool("a", ["10.0.0.0/24", "10.0.0.5-10.0.0.9"]), .overlappingAddresses,
      "spec.addresses[1]",
      "CIDR \"10.0.0.5-10.0.0.9\" in pool \"a\" overlaps with already defined CIDR \"10.0.0.0/24\""),
    Row(
      "same address", pool("a", ["fd00::1", "fd00::1"]), .overlappingAddresses, "spec.addresses[1]",
      "overlaps"),
    Row(
      "repeated namespace",
      pool("a", ["10.0.0.0/24"], allocation: Allocation(namespaces: ["x", "y", "x"])),
      .duplicateNamespace, "spec.serviceAllocation.namespaces[2]", "\"x\""),
    Row(
      "repeated selector",
      pool(
        "a", ["10.0.0.0/24"],
        allocation: Allocation(namespaceSelectors: [
          LabelSelector(matchLabels: ["a": "b"]), LabelSelector(matchLabels: ["a": "b"]),
        ])), .duplicateSelector, "spec.serviceAllocation.namespaceSelectors[1]",
      "duplicate definition"),
    Row(
      "reordered selector",
      pool(
        "a", ["10.0.0.0/24"],
        allocation: Allocation(serviceSelectors: [
          LabelSelector(matchExpressions: [
            Requirement(key: "a", operator: "In", values: ["1", "2"])
          ]),
          LabelSelector(matchExpressions: [
            Requirement(key: "a", operator: "In", values: ["2", "1"])
          ]),
        ])), .duplicateSelector, "spec.serviceAllocation.serviceSelectors[1]",
      "duplicate definition"),
    Row(
      "repeated expression",
      pool(
        "a", ["10.0.0.0/24"],
        allocation: Allocation(serviceSelectors: [
          LabelSelector(matchExpressions: [
            Requirement(key: "a", operator: "Exists"), Requirement(key: "a", operator: "Exists"),
          ])
        ])), .duplicateSelector,
      "spec.serviceAllocation.serviceSelectors[0].matchExpressions[1]", "\"a\""),
    Row(
      "repeated value",
      poolWithRequirement(Requirement(key: "a", operator: "In", values: ["1", "1"])),
      .duplicateSelector,
      "spec.serviceAllocation.namespaceSelectors[0].matchExpressions[0].values", "\"a\""),
    Row(
      "unknown operator",
      poolWithRequirement(Requirement(key: "a", operator: "Equals", values: ["1"])),
      .invalidSelector,
      "spec.serviceAllocation.namespaceSelectors[0].matchExpressions[0].operator", "In, NotIn"),
    Row(
      "empty key", poolWithRequirement(Requirement(key: "", operator: "Exists")), .invalidSelector,
      "spec.serviceAllocation.namespaceSelectors[0].matchExpressions[0].key", "label key"),
    Row(
      "In without values", poolWithRequirement(Requirement(key: "a", operator: "In")),
      .invalidSelector,
      "spec.serviceAllocation.namespaceSelectors[0].matchExpressions[0].values", "In"),
    Row(
      "Exists with values",
      poolWithRequirement(Requirement(key: "a", operator: "Exists", values: ["1"])),
      .invalidSelector,
      "spec.serviceAllocation.namespaceSelectors[0].matchExpressions[0].values", "Exists"),
    Row(
      "invalid label value",
      poolWithRequirement(Requirement(key: "a", operator: "In", values: ["-x"])),
      .invalidSelector,
      "spec.serviceAllocation.namespaceSelectors[0].matchExpressions[0].values[0]", "label value"),
  ]

  @Test func `Error messages match the golden file`() throws {
    let lines = try Self.rows.map { row in
      try #require(throws: FieldError.self) { try ParsedPool(row.pool) }
    }
    try expectGolden(lines.map { "\($0)\n" }.joined(), "pool-errors.txt")
  }

  @Test(arguments: rows)
  func `An invalid pool is rejected with the field and a fix`(row: Row) throws {
    let error = try #require(throws: FieldError.self) { try ParsedPool(row.pool) }
    #expect(error.reason == row.expectedReason)
    #expect(error.field == row.expectedField)
    #expect(error.message.contains(row.expectedMessage), "\(error)")
  }

  @Test(
    arguments: [
      ("198.51.100.10/24", "198.51.100.0-198.51.100.255"), ("10.0.0.5", "10.0.0.5-10.0.0.5"),
      ("10.0.0.1 - 10.0.0.9", "10.0.0.1-10.0.0.9"), ("10.0.0.7-10.0.0.7", "10.0.0.7-10.0.0.7"),
      ("fd00::/126", "fd00::-fd00::3"), ("fd00::9", "fd00::9-fd00::9"),
    ])
  func `CIDRs, ranges and single addresses are read`(text: String, range: String) throws {
    #expect(try ParsedPool(pool("a", [text])).ranges.map(\.description) == [range])
  }

  @Test(
    arguments: [
      "a", "A-b.c_d", "example.com/name", String(repeating: "x", count: 63), "1/2", "a.b/c",
    ])
  func `Label keys that Kubernetes accepts are accepted`(key: String) {
    #expect(throws: Never.self) {
      try ParsedPool(Self.poolWithRequirement(Requirement(key: key, operator: "Exists")))
    }
  }

  @Test(
    arguments: [
      "-a", "a-", "a/b/c", "/a", "a/", "Ex.com/a", "a..b/c", "ä", String(repeating: "x", count: 64),
    ])
  func `Label keys that Kubernetes rejects are rejected`(key: String) {
    #expect(throws: FieldError.self) {
      try ParsedPool(Self.poolWithRequirement(Requirement(key: key, operator: "Exists")))
    }
  }

  @Test func `Addresses that are probably a mistake cause a warning`() throws {
    var lines = ""
    for (text, cause) in [
      ("127.0.0.1-127.0.0.100", "loopback"), ("0.0.0.0/0", "this network"),
      ("10.0.0.0-200.0.0.0", "loopback"), ("169.254.7.7", "link-local"),
      ("224.0.0.5/32", "multicast"), ("::/0", "loopback"), ("fe80::/64", "link-local"),
      ("192.0.2.17/28", "192.0.2.16-192.0.2.31"),
      ("2001:db8::1/64", "2001:db8::-2001:db8::ffff:ffff:ffff:ffff"),
    ] {
      let warnings = try ParsedPool(pool("a", [text])).suspiciousAddresses
      #expect(warnings.map(\.index) == [0], "\(text)")
      let message = try #require(warnings.first?.message)
      #expect(message.hasPrefix("\"\(text)\"") && message.contains(cause))
      lines += message + "\n"
    }
    try expectGolden(lines, "address-warnings.txt")
  }

  @Test(arguments: ["10.0.0.0/8", "192.0.2.7", "192.0.2.7-192.0.2.9", "2001:db8::/64", "240.0.0.1"])
  func `Ordinary addresses cause no warning`(text: String) throws {
    #expect(try ParsedPool(pool("a", [text])).suspiciousAddresses.isEmpty)
  }

  @Test func `A serviceAllocation with only a priority matches every Service`() throws {
    let parsed = try ParsedPool(
      pool("a", ["10.0.0.0/24"], allocation: Allocation(priority: 5)))
    var none = NamespaceSelection([])
    let configured = parsed.configuredPool(
      source: ConfigurationObject(reference: ObjectReference()), namespaces: &none)
    #expect(configured.serviceAllocation == .init(priority: 5))
  }

  @Test func `Listed and selected namespaces are merged into one set, which may be empty`() throws {
    var existing = NamespaceSelection([
      namespace("x", ["team": "red"]), namespace("y", ["team": "blue"]),
    ])
    func namespaces(_ allocation: Allocation) throws -> Set<String>? {
      try ParsedPool(pool("a", ["10.0.0.0/24"], allocation: allocation))
        .configuredPool(
          source: ConfigurationObject(reference: ObjectReference()), namespaces: &existing
        )
        .serviceAllocation?.namespaces
    }
    let red = LabelSelector(matchLabels: ["team": "red"])
    let green = LabelSelector(matchLabels: ["team": "green"])
    #expect(try namespaces(Allocation(namespaces: ["z"], namespaceSelectors: [red])) == ["x", "z"])
    #expect(try namespaces(Allocation(namespaceSelectors: [green])) == [])
    #expect(try namespaces(Allocation(serviceSelectors: [red])) == nil)
  }
}
