import Algorithms
import NetworkAddresses

/// The address ranges that pools have claimed, sorted so that overlaps can be found by binary search.
struct AddressSpace: Sendable {
  struct Claim: Sendable, Hashable {
    var range: AddressRange
    /// The range as written in the source object.
    var notation: String
    var pool: String
  }

  /// The claims, sorted by address. They do not overlap.
  private var claims: [Claim] = []

  /// Returns a claim that overlaps the range, if there is one.
  func claim(overlapping range: AddressRange) -> Claim? {
    let next = index(after: range.last)
    guard next > 0, claims[next - 1].range.overlaps(range) else { return nil }
    return claims[next - 1]
  }

  /// Adds a claim, which must not overlap an existing claim.
  mutating func insert(_ claim: Claim) {
    claims.insert(claim, at: index(after: claim.range.first))
  }

  /// Returns the index of the first claim that begins after the address.
  private func index(after address: IPAddress) -> Int {
    claims.partitioningIndex { $0.range.first > address }
  }
}
