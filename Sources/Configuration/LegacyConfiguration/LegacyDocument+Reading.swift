import KubernetesYAML
import MetalLBAPI

/// The result of reading a document: the usable entries and the problems found.
package struct LegacyParseResult: Sendable, Hashable {
  /// All entries that could be read.
  package var document: LegacyDocument
  /// One problem for each unreadable entry and for each error in the document itself.
  package var problems: [LegacyProblem]
  /// The unknown keys that were skipped. Empty if unknown keys are treated as problems.
  package var skippedKeys: [LegacyProblem]

  package init(
    document: LegacyDocument, problems: [LegacyProblem] = [], skippedKeys: [LegacyProblem] = []
  ) {
    self.document = document
    self.problems = problems
    self.skippedKeys = skippedKeys
  }
}

extension LegacyDocument {
  /// Reads a document in any version of the format. Invalid entries are excluded and reported, and the rest are kept.
  ///
  /// - Parameter skipsUnknownKeys: Whether to ignore unknown keys. If false, an unknown key invalidates its entry.
  package static func read(_ text: String, skipsUnknownKeys: Bool = false) -> LegacyParseResult {
    read(bytes: Array(text.utf8), skipsUnknownKeys: skipsUnknownKeys)
  }

  /// Like ``read(_:skipsUnknownKeys:)``, for the contents of a file.
  package static func read(bytes: [UInt8], skipsUnknownKeys: Bool) -> LegacyParseResult {
    let unknownKeys = skipsUnknownKeys ? UnknownKeyCollector() : nil
    var reader = LegacyReader(unknownKeys: unknownKeys)
    do {
      try reader.read(bytes)
    } catch {
      reader.problems.append(error)
    }
    return LegacyParseResult(
      document: reader.document, problems: reader.problems, skippedKeys: unknownKeys?.problems ?? []
    )
  }

  private static let topLevelKeys: Set = [
    "peers", "address-pools", "communities", "bgp-communities", "bfd-profiles",
  ]

  /// Returns whether the text has a top-level key from any version of the format.
  package static func isDocument(_ text: String) -> Bool {
    let documents = try? YAMLNode.documents(in: Array(text.utf8))
    guard case .mapping(let mapping)? = documents?.first?.content else { return false }
    return mapping.contains { topLevelKeys.contains($0.key.text ?? "") }
  }
}

/// Parses a legacy document, collecting its valid entries and its errors.
private struct LegacyReader {
  let unknownKeys: UnknownKeyCollector?
  var document = LegacyDocument()
  var problems: [LegacyProblem] = []

  mutating func read(_ bytes: [UInt8]) throws(LegacyProblem) {
    let documents: [YAMLNode]
    do throws(YAMLError) {
      documents = try YAMLNode.documents(in: bytes)
    } catch {
      throw LegacyProblem(.invalidYAML, line: error.line, message: "invalid YAML: \(error.message)")
    }
    guard let root = documents.first else { return }
    // The first document stays in effect, because upstream ignores the others.
    if documents.count > 1 {
      let message = "only the first YAML document is read: move all entries into it"
      problems.append(LegacyProblem(.invalidYAML, line: documents[1].line, message: message))
    }
    var mapping = try LegacyMapping(
      root, entry: .document, path: "", unknownKeyCollector: unknownKeys)
    if let problem = mapping.conflict(of: "bgp-communities", withFormer: "communities") {
      problems.append(problem)
    }
    let mayUseEarlyFormat =
      !mapping.contains("bgp-communities") && !mapping.contains("bfd-profiles")
    for key in ["communities", "bgp-communities"] {
      let pairs = try mapping.readPairs(key) ?? []
      document.communities += pairs.map { LegacyCommunity(name: $0.key, value: $0.value) }
    }
    for (index, node) in (try mapping.readNodes("peers") ?? []).enumerated() {
      let peer = readEntry(node, entry: .peer(index), path: "peers[\(index)]", LegacyPeer.init)
      guard var peer else { continue }
      peer.index = index
      document.peers.append(peer)
    }
    for (index, node) in (try mapping.readNodes("address-pools") ?? []).enumerated() {
      let entry = node.name.map { LegacyProblem.Entry.pool($0) } ?? .document
      let pool = readEntry(node, entry: entry, path: "address-pools[\(index)]") {
        (mapping) throws(LegacyProblem) in
        try LegacyPool(reading: &mapping, mayUseEarlyFormat: mayUseEarlyFormat)
      }
      if let pool { document.pools.append(pool) }
    }
    for (index, node) in (try mapping.readNodes("bfd-profiles") ?? []).enumerated() {
      let entry = node.name.map { LegacyProblem.Entry.bfdProfile($0) } ?? .document
      let profile = readEntry(
        node, entry: entry, path: "bfd-profiles[\(index)]", BFDProfileEntry.init)
      if let profile { document.bfdProfiles.append(profile) }
    }
    try mapping.checkForUnknownKeys()
  }

  private mutating func readEntry<Value>(
    _ node: YAMLNode, entry: LegacyProblem.Entry, path: String,
    _ read: (inout LegacyMapping) throws(LegacyProblem) -> Value
  ) -> Value? {
    do {
      var mapping = try LegacyMapping(
        node, entry: entry, path: path, unknownKeyCollector: unknownKeys)
      let value = try read(&mapping)
      try mapping.checkForUnknownKeys()
      return value
    } catch {
      problems.append(error)
      return nil
    }
  }
}

extension YAMLNode {
  /// The value of the `name` key.
  fileprivate var name: String? {
    guard case .mapping(let members) = content else { return nil }
    return members.first { $0.key.text == "name" }?.value.text.flatMap { $0.isEmpty ? nil : $0 }
  }
}
