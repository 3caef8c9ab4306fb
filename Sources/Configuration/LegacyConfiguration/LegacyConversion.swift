package import KubernetesAPI
import KubernetesYAML
package import MetalLBAPI
import NetworkAddresses

/// Converts a legacy ConfigMap document and `AddressPool` objects to the current kinds.
///
/// Names and order match those of upstream's converter. Peers are named `peer1`, `peer2` and so on, advertisements are
/// numbered across all pools, and pools keep their names if those are valid object names.
package struct LegacyConversion: Sendable {
  package struct Options: Sendable, Hashable {
    /// The namespace of all objects.
    package var namespace = "metallb-system"
    /// Whether to store passwords in Secrets instead of inline in the BGPPeers.
    package var createsSecrets = false

    package init() {}
  }

  package private(set) var secrets: [Secret] = []
  package private(set) var peers: [BGPPeer] = []
  package private(set) var pools: [IPAddressPool] = []
  package private(set) var bgpAdvertisements: [BGPAdvertisement] = []
  package private(set) var l2Advertisements: [L2Advertisement] = []
  package private(set) var bfdProfiles: [BFDProfile] = []
  /// The Community that holds all community names. Empty if the document defines none.
  package private(set) var communities: [Community] = []
  /// The new name of each renamed pool. Services that request a pool by its old name must be updated.
  package private(set) var renamedPools: [String: String] = [:]
  /// Notes about what was changed and what the user should check.
  package private(set) var notes: [String] = []

  private let options: Options

  /// - Parameters:
  ///   - document: A document in any version of the format. Peers are numbered in document order.
  ///   - addressPools: Additional objects to convert.
  /// - Throws: An error if a name contains no letters, or if an AddressPool cannot be represented in the legacy format.
  package init(
    _ document: LegacyDocument, addressPools: [AddressPool] = [], options: Options = Options()
  ) throws(LegacyProblem) {
    self.options = options
    var profileNames = ObjectNameGenerator("BFD profile")
    for profile in document.bfdProfiles {
      try add(profile, name: profileNames.name(for: profile.name, entry: .bfdProfile(profile.name)))
    }
    for peer in document.peers { add(peer, profiles: profileNames.names) }
    var poolNames = ObjectNameGenerator("pool")
    let objects = try LegacyDocument.addressPools(addressPools).pools
    for pool in document.pools + objects {
      try add(pool, name: poolNames.name(for: pool.name, entry: .pool(pool.name)))
    }
    renamedPools = poolNames.names.filter { $0.key != $0.value }
    if !document.communities.isEmpty {
      let aliases = document.communities.sorted { $0.name < $1.name }
        .map { Community.Alias(name: $0.name, value: $0.value) }
      communities = [
        Community(metadata: metadata("communities"), spec: .init(communities: aliases))
      ]
    }
    notes += profileNames.notes + poolNames.notes
  }

  /// Returns all objects as a multi-document YAML file with a header comment.
  package func yamlText() throws -> String {
    try "# Converted by metallb from the legacy ConfigMap format.\n"
      + objects().yamlDocuments()
  }

  /// Returns all objects in output order.
  package func objects() throws -> [JSONValue] {
    let kinds: [[any KubernetesResource]] = [
      secrets, peers, pools, bgpAdvertisements, l2Advertisements, bfdProfiles, communities,
    ]
    return try kinds.joined().map { try $0.jsonValue() }
  }

  private func metadata(_ name: String) -> ObjectMeta {
    ObjectMeta(name: name, namespace: options.namespace)
  }

  private mutating func add(_ profile: BFDProfileEntry, name: String) {
    var object = profile.bfdProfile(namespace: options.namespace)
    object.metadata.name = name
    object.spec?.echoMode = profile.spec.echoMode ?? false
    object.spec?.passiveMode = profile.spec.passiveMode ?? false
    bfdProfiles.append(object)
  }

  private mutating func add(_ peer: LegacyPeer, profiles: [String: String]) {
    let name = "peer\(peer.index + 1)"
    var object = peer.bgpPeer(name: name, namespace: options.namespace)
    object.spec.bfdProfile = object.spec.bfdProfile.map { profiles[$0] ?? $0 }
    if options.createsSecrets, let password = object.spec.password, !password.isEmpty {
      let secret = "\(name)-password"
      secrets.append(
        Secret(
          metadata: metadata(secret), type: "kubernetes.io/basic-auth",
          data: ["password": encodeBase64(Array(password.utf8))]))
      object.spec.password = nil
      object.spec.passwordSecret = SecretReference(name: secret)
    }
    peers.append(object)
  }

  private mutating func add(_ pool: LegacyPool, name: String) {
    var object = pool.ipAddressPool(namespace: options.namespace)
    object.metadata.name = name
    // Write single addresses as CIDRs, because upstream does not accept bare addresses.
    object.spec.addresses = object.spec.addresses.map { entry in
      IPAddress(entry).map { "\(entry)/\($0.family.bitWidth)" } ?? entry.trimmingSpaces
    }
    pools.append(object)
    switch (pool.protocol, pool.advertisements) {
    case (.layer2, _):
      var spec = L2Advertisement.Spec()
      spec.ipAddressPools = [name]
      l2Advertisements.append(
        L2Advertisement(
          metadata: metadata("l2advertisement\(l2Advertisements.count + 1)"), spec: spec))
    case (.bgp, .implicit): add(LegacyAdvertisement(), pool: name)
    case (.bgp, .listed(let entries)):
      let effective = pool.effectiveAdvertisements
      for entry in effective { add(entry.advertisement, pool: name) }
      for (index, entry) in entries.enumerated() where entry.localPref ?? 0 != 0 {
        let current = effective.first { $0.index == index }
        guard current?.advertisement.localPref != entry.localPref else { continue }
        notes.append(
          "pool \"\(pool.name)\", bgp-advertisements[\(index)]: localpref \(entry.localPref ?? 0) was dropped because an earlier entry advertises the same prefixes and takes precedence"
        )
      }
    case (.bgp, .none):
      notes.append(
        "pool \"\(pool.name)\" has no advertisements, so its addresses remain unannounced"
      )
    }
  }

  private mutating func add(_ entry: LegacyAdvertisement, pool: String) {
    var spec = BGPAdvertisement.Spec()
    spec.aggregationLength = entry.aggregationLength
    spec.aggregationLengthV6 = entry.aggregationLengthV6
    spec.localPref = entry.localPref == 0 ? nil : entry.localPref
    spec.communities = entry.communities.isEmpty ? nil : entry.communities
    spec.ipAddressPools = [pool]
    let name = "bgpadvertisement\(bgpAdvertisements.count + 1)"
    bgpAdvertisements.append(BGPAdvertisement(metadata: metadata(name), spec: spec))
  }
}

extension LegacyDocument {
  /// Maps entry names to object names. All entries must be of the same kind.
  package static func objectNames(_ names: [String]) -> [String: String] {
    var result = ObjectNameGenerator("entry")
    // Skip duplicate entries and entries whose name cannot be converted.
    for name in names { _ = try? result.name(for: name, entry: .document) }
    return result.names
  }

  /// Returns the object name for a single entry, or nil if the entry's name contains no letter.
  package static func objectName(_ name: String) -> String? { objectNames([name])[name] }
}

/// Assigns valid object names to entries of one kind.
private struct ObjectNameGenerator {
  let kind: String
  /// Maps old names to new names.
  private(set) var names: [String: String] = [:]
  private(set) var notes: [String] = []
  private var usedNames: Set<String> = []

  init(_ kind: String) { self.kind = kind }

  /// Returns the object name for an entry.
  ///
  /// A valid name is left unchanged. It has at most 63 lowercase characters, starts with a letter, ends with a letter
  /// or digit, and may contain `-` and `.` in between.
  /// - Throws: An error if the name is a duplicate or contains no letters.
  mutating func name(
    for old: String, entry: LegacyProblem.Entry
  ) throws(LegacyProblem) -> String {
    guard names[old] == nil else {
      throw LegacyProblem(
        .conflictingKeys, entry: entry, path: "name",
        message: "\(kind) \"\(old)\" is defined twice: rename one of them")
    }
    var characters = old.lowercased().prefix(63).map { character -> Character in
      character.isNameCharacter || character == "." ? character : "-"
    }
    characters.removeFirst(characters.prefix { !("a"..."z" ~= $0) }.count)
    while let last = characters.last, !last.isNameCharacter || last == "-" {
      characters.removeLast()
    }
    guard !characters.isEmpty else {
      throw LegacyProblem(
        .invalidValue, entry: entry, path: "name",
        message: "the name of \(kind) \"\(old)\" does not contain a letter: rename it")
    }
    let base = String(characters)
    var name = base
    var number = 2
    while !usedNames.insert(name).inserted {
      name = "\(base.prefix(60))-\(number)"
      number += 1
    }
    names[old] = name
    if name != old { notes.append("\(kind) \"\(old)\" was renamed to \"\(name)\"") }
    return name
  }
}

extension Character {
  fileprivate var isNameCharacter: Bool {
    "a"..."z" ~= self || "0"..."9" ~= self || self == "-"
  }
}
