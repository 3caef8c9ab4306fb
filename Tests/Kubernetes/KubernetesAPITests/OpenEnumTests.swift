import KubernetesAPI
import Testing

struct OpenEnumTests {
  @Test func `Known and unknown values survive a round trip`() throws {
    let json: JSONValue = ["type": "FutureType", "ipFamilies": ["IPv6", "IPv9"]]
    let spec = try json.decode(Service.Spec.self)
    #expect(spec.type?.rawValue == "FutureType")
    #expect(spec.ipFamilies == [.ipv6, IPFamily(rawValue: "IPv9")])
    #expect(try JSONValue(encoding: spec) == json)
  }
}
