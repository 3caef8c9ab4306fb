import KubernetesAPI
import MetalLBAPI
import NetworkAddresses

extension InheritedConfiguration {
  /// Returns a generated spec with the inherited parts added.
  func completing(_ spec: FRRConfiguration.Spec) -> FRRConfiguration.Spec {
    guard case .spec(let previous) = content else { return spec }
    var routers = spec.bgp?.routers ?? []
    for old in previous.bgp?.routers ?? [] {
      if let index = routers.firstIndex(where: { $0.vrf ?? "" == old.vrf ?? "" }) {
        // FRR has one ASN per VRF, and that of the valid peers wins.
        if routers[index].asn == old.asn { add(old, to: &routers[index]) }
      } else {
        var router = old
        (router.neighbors, router.prefixes) = ([], [])
        add(old, to: &router)
        if router.neighbors?.isEmpty == false { routers.append(router) }
      }
    }
    var profiles = spec.bgp?.bfdProfiles ?? []
    let missing = Set(routers.flatMap { $0.neighbors ?? [] }.compactMap(\.bfdProfile))
      .subtracting(profiles.map(\.name))
    profiles += (previous.bgp?.bfdProfiles ?? []).filter { missing.contains($0.name) }
    var result = spec
    result.bgp = .init(routers: routers, bfdProfiles: profiles.isEmpty ? nil : profiles)
    return result
  }

  private func add(_ old: FRRConfiguration.Router, to router: inout FRRConfiguration.Router) {
    func prefixes(where condition: (CIDRBlock) -> Bool) -> Set<String> {
      Set((old.prefixes ?? []).filter { CIDRBlock($0).map(condition) ?? false })
    }
    let unchanged = prefixes(where: keepsRoute)
    let announced = unchanged.union(prefixes { currentTags[$0] != nil })
    var neighbors = router.neighbors ?? []
    for var neighbor in old.neighbors ?? [] {
      if let index = neighbors.firstIndex(where: { $0.name == neighbor.name }) {
        // frr-k8s rejects the whole object for a prefix of a family that the session lacks.
        let hasLostFamily =
          neighbor.dualStackAddressFamily == true && neighbors[index].dualStackAddressFamily != true
        guard !unchanged.isEmpty, !hasLostFamily else { continue }
        neighbors[index].toAdvertise = .init(
          neighbors[index].toAdvertise, taking: unchanged, from: neighbor.toAdvertise)
      } else if keepsNeighbor(neighbor.name, vrf: old.vrf ?? "") {
        neighbor.toAdvertise = .init(nil, taking: announced, from: neighbor.toAdvertise)
        neighbors.append(neighbor)
      }
    }
    router.neighbors = neighbors
    router.prefixes = Set(neighbors.flatMap { $0.toAdvertise?.allowed?.prefixes ?? [] }).sorted()
  }
}

extension FRRConfiguration.Neighbor {
  /// The address in its canonical form, or the interface.
  fileprivate var name: String {
    address.flatMap { IPAddress($0)?.description } ?? interface ?? ""
  }
}

extension FRRConfiguration.Advertise {
  /// Combines the routes of `current` with those of `previous`.
  ///
  /// Every attribute is a list of values with their prefixes, so the attributes are handled alike, as JSON.
  ///
  /// - Parameter inherited: The prefixes to take from `previous` instead of `current`.
  fileprivate init(_ current: Self?, taking inherited: Set<String>, from previous: Self?) {
    var allowed: [String] = []
    var attributes: [String: [JSONValue: [String]]] = [:]
    for (source, isPrevious) in [(current, false), (previous, true)] {
      guard let source else { continue }
      func isTaken(_ prefix: String) -> Bool { inherited.contains(prefix) == isPrevious }
      allowed += (source.allowed?.prefixes ?? []).filter(isTaken)
      for (field, list) in (try? JSONValue(encoding: source))?.objectValue ?? [:] {
        for var value in list.arrayValue ?? [] {
          let prefixes = (value["prefixes"]?.arrayValue ?? []).compactMap(\.stringValue).filter(
            isTaken)
          value["prefixes"] = nil
          if !prefixes.isEmpty { attributes[field, default: [:]][value, default: []] += prefixes }
        }
      }
    }
    var fields: JSONValue = [:]
    for (field, prefixesByValue) in attributes {
      let entries = prefixesByValue.sorted { $0.key.jsonText < $1.key.jsonText }
      fields[field] = .array(
        entries.map { value, prefixes in
          var entry = value
          entry["prefixes"] = .strings(prefixes.sorted())
          return entry
        })
    }
    self = (try? fields.decode(Self.self)) ?? Self()
    self.allowed = .init(prefixes: allowed.sorted(), mode: "filtered")
  }
}
