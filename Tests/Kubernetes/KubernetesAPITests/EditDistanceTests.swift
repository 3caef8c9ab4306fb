import KubernetesAPI
import Testing

@Suite struct EditDistanceTests {
  @Test(arguments: [
    ("", "", 0), ("", "abc", 3), ("abc", "abc", 0), ("abc", "abd", 1), ("abc", "ab", 1),
    ("abc", "xabc", 1), ("htpp", "http", 1), ("abcd", "badc", 2), ("kitten", "sitting", 3),
  ])
  func `Counts single-character edits`(from: String, to: String, distance: Int) {
    #expect(from.editDistance(to: to) == distance)
    #expect(to.editDistance(to: from) == distance)
  }

  @Test(arguments: [
    ("htpp", ["http"]), ("HTTP", ["http"]), ("metrcis", ["metrics"]), ("description", []),
    ("ab", []), ("dna", ["dnb", "dns"]), ("", []),
  ])
  func `Suggests the nearest names for a typo`(name: String, near: [String]) {
    #expect(name.closestMatches(among: ["http", "metrics", "dns", "dnb", "ip"]) == near)
  }
}
