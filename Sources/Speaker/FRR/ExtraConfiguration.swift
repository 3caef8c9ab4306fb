/// The user's lines from the ConfigMap `bgpextras`.
///
/// If a file has two values for one setting, FRR's reload tool applies whichever is not in effect, so the values
/// alternate. The generated configuration therefore leaves out what these lines replace.
struct ExtraConfiguration {
  let text: String
  /// The words of the last line for each setting.
  private var linesBySetting: [[String]: [String]] = [:]

  /// Returns nil if the text is blank.
  init?(_ text: String) {
    guard text.contains(where: { !$0.isWhitespace }) else { return nil }
    // Some editors end lines with CR LF, and FRR would treat the CR as part of the last token.
    self.text = text.replacing("\r\n", with: "\n").replacing("\r", with: "\n")
    var parser = SettingParser()
    for line in self.text.split(separator: "\n") {
      let words = line.words
      if let setting = parser.setting(of: words) { linesBySetting[setting] = words }
    }
  }

  /// Returns a generated block without the settings to which the user gives another value.
  func removingReplacedLines(from block: [String]) -> [String] {
    var parser = SettingParser()
    var lines: [String] = []
    for line in block {
      let words = line.words
      let replacement = parser.setting(of: words).flatMap { linesBySetting[$0] }
      if replacement == nil || replacement == words {
        lines.append(line)
      } else if words.first == "route-map" {
        // An entry with the opposite action replaces the whole entry.
        return []
      }
    }
    return lines
  }
}

/// Identifies the settings that MetalLB generates in consecutive lines of a configuration.
private struct SettingParser {
  private static let globalCommands = [
    "log stdout", "log timestamp precision", "hostname", "bgp route-map delay-timer",
  ].map(\.words)
  /// The commands of a router, a neighbor or a BFD profile. The first match counts.
  private static let blockCommands = [
    "bgp router-id", "bgp ebgp-requires-policy", "bgp default ipv4-unicast",
    "bgp network import-check",
    "bgp graceful-restart restart-time", "bgp graceful-restart preserve-fw-state",
    "local-as", "port", "timers connect", "timers delayopen", "timers", "password", "update-source",
    "bfd profile",
    "ttl-security", "ebgp-multihop", "disable-connected-check", "graceful-restart",
    "receive-interval", "transmit-interval", "detect-multiplier", "echo-mode",
    "echo receive-interval",
    "echo transmit-interval", "passive-mode", "minimum-ttl",
  ].map(\.words)
  private static let defaultFamily = ["ipv4", "unicast"]

  /// The line that opened the current router, BFD profile or BFD peer.
  private var block: [String] = []
  private var family = Self.defaultFamily

  /// Returns a key that is equal for lines that replace each other, or nil for an unknown command.
  mutating func setting(of words: [String]) -> [String]? {
    switch words.first {
    case "router", "profile", "peer":
      block = words
      family = Self.defaultFamily
    case "address-family": family = Array((words + ["unicast"]).dropFirst().prefix(2))
    case "exit-address-family": family = Self.defaultFamily
    case "route-map": return words.count == 4 ? [words[0], words[1], words[3]] : nil
    case "no": return setting(ofCommand: words.dropFirst())
    default: return setting(ofCommand: words[...])
    }
    return nil
  }

  private func setting(ofCommand words: ArraySlice<String>) -> [String]? {
    if let name = Self.globalCommands.first(where: { words.starts(with: $0) }) { return name }
    let neighbor = Array(words.prefix(words.first == "neighbor" ? 2 : 0))
    let scope = block + neighbor
    let command = words.dropFirst(neighbor.count)
    if command.first == "route-map", let direction = command.last {
      return scope + family + [direction]
    }
    return Self.blockCommands.first { command.starts(with: $0) }.map { scope + $0 }
  }
}

extension StringProtocol {
  /// The tokens of a line of FRR's configuration or output.
  var words: [String] { split(whereSeparator: \.isWhitespace).map { String($0) } }
}
