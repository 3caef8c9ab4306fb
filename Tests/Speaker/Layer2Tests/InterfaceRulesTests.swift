import Layer2
import NetworkAddresses
import Testing

@Suite struct InterfaceRulesTests {
  @Test(arguments: [
    ("docker0", true), ("veth12ab", true), ("lo", true), ("lo0", false), ("cali123", true),
    ("kube-ipvs0", true), ("nodelocaldns", true), ("lxcbr0", true), ("lxc_health", true),
    ("eth0", false), ("bond0.100", false), ("br-lan", false), ("eno1docker", false),
  ])
  func `The default patterns do not exclude host NICs`(name: String, isExcluded: Bool)
    throws
  {
    #expect(try InterfaceExclusion().excludes(name) == isExcluded)
  }

  @Test func `Any pattern can match, anywhere in the name unless it is anchored`() throws {
    let exclusion = try InterfaceExclusion(["wan", "^eth[0-3]$"])
    #expect(exclusion.excludes("mywan0"))
    #expect(exclusion.excludes("eth2"))
    #expect(!exclusion.excludes("eth4"))
    #expect(!exclusion.excludes("eth22"))
    #expect(try !InterfaceExclusion([]).excludes("lo"))
  }

  @Test func `The error for an invalid pattern names the pattern`() {
    do throws(InterfaceExclusion.InvalidPattern) {
      _ = try InterfaceExclusion(["^eth.*", "a(b"])
      Issue.record("compiled")
    } catch {
      #expect(error.pattern == "a(b")
      #expect(error.description.hasPrefix("invalid regular expression \"a(b\""))
    }
  }

  @Test func `Name selections support membership tests and unions`() {
    let some = NameSelection.named(["eth0"])
    #expect(some.contains("eth0"))
    #expect(!some.contains("eth1"))
    #expect(NameSelection.all.contains("eth1"))
    #expect(some.union(.named(["eth1"])) == .named(["eth0", "eth1"]))
    #expect(some.union(.all) == .allIncluding(["eth0"]))
    #expect(NameSelection.all.union(some).contains("eth1"))
    #expect(NameSelection.named([]).union(.all) == .all)
    #expect(NameSelection.named([]).union(some) == some)
  }
}
