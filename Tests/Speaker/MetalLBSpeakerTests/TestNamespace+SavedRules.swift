import NamespaceTesting
import Testing

extension TestNamespace {
  /// Saves MetalLB's nftables tables as text, and loads them into a namespace without interfaces, as a node does at boot.
  func expectSavedRulesToLoadAtBoot() async throws {
    let saved = try await run(
      "sh", "-ec", "nft list tables | grep metallb | while read -r table; do nft list $table; done")
    #expect(saved.contains("hook"))
    try await run("sh", "-c", #"printf '%s\n' "$0" | unshare --net nft -f -"#, saved)
  }
}
