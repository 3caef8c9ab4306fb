import ClusterConfiguration
import NetworkAddresses

extension InheritedConfiguration {
  /// Returns the blocks of a generated `frr.conf` with the inherited parts added. The result has the form of a generated
  /// file, so another speaker can inherit it, and ``RouteChanges`` can compare it.
  func completing(_ blocks: [[String]]) -> [[String]] {
    guard case .text(let text) = content else { return blocks }
    let previous = text.split(separator: "\n").map(String.init)
      .prefix { $0 != IntegratedConfiguration.extrasMarker }.split(separator: "!").map { Array($0) }

    var routers = blocks.compactMap { RouterBlock($0) }
    var needed = RouteMapSelection()
    for old in previous.compactMap({ RouterBlock($0) }) {
      if let index = routers.firstIndex(where: { $0.vrf == old.vrf }) {
        // FRR has one ASN per VRF, and that of the valid peers wins.
        if routers[index].header == old.header { add(old, to: &routers[index], needing: &needed) }
      } else {
        var router = old
        (router.neighborLines, router.families) = ([], [:])
        add(old, to: &router, needing: &needed)
        if !router.neighborLines.isEmpty { routers.append(router) }
      }
    }

    let headers = Set(blocks.compactMap(\.first))
    let routeMaps = previous.filter { !headers.contains($0[0]) && needed.contains($0[0].words) }
    var profiles = Self.bfdProfiles(in: blocks)
    let defined = Set(profiles.compactMap(\.first))
    profiles += Self.bfdProfiles(in: previous).filter { !defined.contains($0[0]) }
    var result = blocks.filter { $0.first != "bfd" && RouterBlock($0) == nil } + routeMaps
    if !profiles.isEmpty { result.append(["bfd"] + profiles.flatMap(\.self) + ["exit"]) }
    return result + routers.map(\.lines)
  }

  private func add(
    _ old: RouterBlock, to router: inout RouterBlock, needing needed: inout RouteMapSelection
  ) {
    func isOfKeptNeighbor(_ line: String) -> Bool {
      let words = line.words
      return words.count > 2 && words[0] == "neighbor" && keepsNeighbor(words[1], vrf: old.vrf)
    }
    let neighborLines = old.neighborLines.filter(isOfKeptNeighbor)
    router.neighborLines += neighborLines
    for line in neighborLines {
      let identifier = ConfiguredPeer.frrIdentifier(name: line.words[1], vrf: old.vrf)
      needed.names.formUnion(["\(identifier)-in", "\(identifier)-out"])
    }
    for (family, lines) in old.families {
      let inherited = lines.compactMap { NetworkLine($0) }
      let unchanged = Set(inherited.map(\.prefix).filter(keepsRoute))
      let current = (router.families[family] ?? []).filter {
        NetworkLine($0).map { !unchanged.contains($0.prefix) } ?? true
      }
      let present = Set(current)
      // A route that no valid peer receives is not part of the generated configuration.
      let added = inherited.filter {
        unchanged.contains($0.prefix)
          || !neighborLines.isEmpty && currentTags[$0.prefix] == $0.tag
            && !present.contains($0.text)
      }
      needed.names.formUnion(added.map { BGPInstance.routeMapName(for: $0.tag) })
      needed.tags.formUnion(added.filter { unchanged.contains($0.prefix) }.map(\.tag))
      let merged = lines.filter(isOfKeptNeighbor) + current + added.map(\.text)
      router.families[family] = merged.isEmpty ? nil : merged
    }
  }

  /// Returns the lines of each BFD profile.
  private static func bfdProfiles(in blocks: [[String]]) -> [[String]] {
    let lines = blocks.first { $0.first == "bfd" }?.dropFirst().dropLast() ?? []
    return lines.split(separator: " exit").map { Array($0) + [" exit"] }
  }
}

/// The inherited route map entries that the inherited neighbors and routes use.
private struct RouteMapSelection {
  var names: Set<String> = []
  /// The tags whose entries stay in the outbound route maps of all neighbors.
  var tags: Set<Int> = []

  /// - Parameter header: The words of a block's first line, such as `route-map NAME permit SEQUENCE`.
  func contains(_ header: [String]) -> Bool {
    guard header.count == 4, header[0] == "route-map" else { return false }
    return names.contains(header[1])
      || header[1].hasSuffix("-out") && tags.contains(Int(header[3]) ?? 0)
  }
}

/// A generated line of the form `network PREFIX route-map announced-TAG`.
private struct NetworkLine {
  let text: String
  let prefix: CIDRBlock
  let tag: Int

  init?(_ text: String) {
    let words = text.words
    guard words.count == 4, words[0] == "network", let prefix = CIDRBlock(words[1]),
      let tag = Int(words[3].drop { !$0.isNumber })
    else { return nil }
    (self.text, self.prefix, self.tag) = (text, prefix, tag)
  }
}

/// The parts of a generated `router bgp` block.
private struct RouterBlock {
  let header: String
  private var settings: [String] = []
  var neighborLines: [String] = []
  /// The content of each `address-family` section, keyed by the section's first line.
  var families: [String: [String]] = [:]

  private static let familyEnd = " exit-address-family"

  /// Returns nil for other blocks.
  init?(_ block: [String]) {
    guard let first = block.first, first.hasPrefix("router bgp ") else { return nil }
    header = first
    var family: String?
    for line in block.dropFirst().dropLast() where line != Self.familyEnd {
      if line.hasPrefix(" address-family ") {
        family = line
      } else if let family {
        families[family, default: []].append(line)
      } else if line.hasPrefix(" neighbor ") {
        neighborLines.append(line)
      } else {
        settings.append(line)
      }
    }
  }

  /// The VRF, or an empty string for the default VRF.
  var vrf: String { header.words.dropFirst(4).first ?? "" }

  var lines: [String] {
    var lines = [header] + settings + neighborLines
    for (family, content) in families.sorted(by: { $0.key < $1.key }) {
      lines += [family] + content + [Self.familyEnd]
    }
    return lines + ["exit"]
  }
}
