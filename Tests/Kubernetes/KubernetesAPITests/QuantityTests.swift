import KubernetesAPI
import Testing

@Suite struct QuantityTests {
  private static let nanosPerUnit: Int128 = 1_000_000_000
  private static let wholeNumbers: [(String, Int)] = [
    ("1000m", 1), ("1", 1), ("100Mi", 104_857_600), ("1024Mi", 1_073_741_824),
    ("1536Ki", 1_572_864), ("2048Ki", 2_097_152), ("1000", 1000), ("1e3", 1000),
    ("1500k", 1_500_000), ("0", 0), ("-1", -1), ("+5", 5), ("1.5Gi", 1_610_612_736),
    ("0.5Mi", 524_288), ("1E", 1_000_000_000_000_000_000), ("512", 512),
  ]

  @Test(arguments: wholeNumbers) func `Suffixes scale the number`(_ text: String, _ value: Int) {
    #expect(Quantity(text)?.nanos == Int128(value) * Self.nanosPerUnit)
  }

  @Test(arguments: [
    ("0.1", 100_000_000), ("100m", 100_000_000), (".5", 500_000_000), ("1n", 1),
    ("0.0000000001", 1),
  ])
  func `Fractions are rounded up to nanos`(_ text: String, _ nanos: Int) {
    #expect(Quantity(text)?.nanos == Int128(nanos))
  }

  @Test(arguments: ["", "x", "1x", "1.2.3", "Mi", "1 Mi", "--1", "1e", "1e99"])
  func `Invalid quantities are rejected`(_ text: String) {
    #expect(Quantity(text) == nil)
  }

  @Test func `Quantities compare by value`() throws {
    let (small, large) = (try #require(Quantity("1k")), try #require(Quantity("1Ki")))
    #expect(small.nanos < large.nanos)
    #expect(Quantity("1000m") == Quantity("1"))
  }
}
