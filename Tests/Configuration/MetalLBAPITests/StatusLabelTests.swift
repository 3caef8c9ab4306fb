import MetalLBAPI
import Testing

@Suite struct StatusLabelTests {
  /// Node names can have up to 253 characters, but label values only 63.
  @Test func `Node names of any length get distinct, valid label values`() {
    #expect(StatusLabel.value(ofNode: "worker-1.example.com") == "worker-1.example.com")
    let domain = String(repeating: "rack.", count: 20) + "example.com"
    let values = ["a", "b"].map { StatusLabel.value(ofNode: domain + "." + $0) }
    #expect(values[0] != values[1])
    for value in values {
      #expect(value.utf8.count <= 63)
      #expect(value.wholeMatch(of: /[a-z0-9]([a-z0-9.-]*[a-z0-9])?/) != nil, "\(value)")
    }
  }
}
