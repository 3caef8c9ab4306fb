import NetworkAddresses
import Testing

@testable import KubernetesClient

struct CertificateNamesTests {
  private let names = CertificateNames(
    dnsNames: ["kubernetes", "API.example", "*.clusters.example"],
    addresses: ["192.0.2.1", "2001:db8::1"].compactMap { IPAddress($0) })

  @Test(arguments: [
    "kubernetes", "api.example", "api.EXAMPLE", "api.example.", "east.clusters.example",
    "192.0.2.1", "::ffff:192.0.2.1", "2001:db8::1", "2001:DB8:0::1",
  ])
  func `a listed name matches`(name: String) {
    #expect(names.matches(name))
  }

  @Test(arguments: [
    "other.example", "example", "www.api.example", "clusters.example", "api.east.clusters.example",
    "192.0.2.2", "2001:db8::2",
  ])
  func `another name does not match`(name: String) {
    #expect(!names.matches(name))
  }

  @Test func `the error lists the names and the fix`() {
    let text = ServerNameError(expected: "other.example", names: names).plainDescription
    #expect(text.contains("does not match other.example: it is valid for kubernetes, API.example"))
    #expect(text.contains("2001:db8::1; use a listed name"))
  }
}
