import ClusterConfiguration
import KubernetesAPI
package import LegacyConfiguration
import MetalLBAPI

extension ConversionInput {
  /// Converts a valid legacy configuration into equivalent custom resources.
  /// - Throws: A ``ConversionError`` that lists every error. Errors refer to entries and fields in the legacy input.
  package func convert(_ options: LegacyConversion.Options) throws -> ConversionResult {
    let parsed = LegacyDocument.read(
      bytes: data ?? Array((configMap?.legacyText ?? "").utf8), skipsUnknownKeys: skipsUnknownKeys)
    guard parsed.problems.isEmpty else {
      throw ConversionError.invalid(parsed.problems.map(\.description))
    }
    // Input that is not a MetalLB configuration parses as an empty document if unknown keys are skipped.
    guard parsed.document != LegacyDocument() || !self.addressPools.isEmpty else {
      throw parsed.skippedKeys.isEmpty
        ? ConversionError.nothingToConvert
        : .invalid(
          ["the input contains no MetalLB configuration"] + parsed.skippedKeys.map { "\($0)" })
    }
    let (document, addressPools, omissions) = try unconvertedEntries(of: parsed.document)
    let conversion: LegacyConversion
    do {
      conversion = try LegacyConversion(document, addressPools: addressPools, options: options)
    } catch {
      throw ConversionError.invalid(["\(error)"])
    }
    let taken = Set(bgpPeers.map(\.metadata.name))
    for (peer, object) in zip(document.peers, conversion.peers)
    where taken.contains(object.metadata.name) {
      throw ConversionError.invalid([
        "cannot convert \(peer): a different BGPPeer named \(object.metadata.name) already exists; rename that BGPPeer first"
      ])
    }
    var messages =
      informationalMessages + omissions + parsed.skippedKeys.map { "\($0) (ignored)" }
      + conversion.notes
    for service in services.sorted(by: { $0.namespacedName < $1.namespacedName }) {
      for key in ["metallb.io/address-pool", "metallb.universe.tf/address-pool"] {
        guard let pool = service.metadata.annotations[key],
          let renamed = conversion.renamedPools[pool]
        else { continue }
        messages.append(
          "Service \(service.namespacedName) requests pool \"\(pool)\", which is being renamed; change its annotation \(key) to \"\(renamed)\""
        )
      }
    }
    return ConversionResult(
      conversion: conversion, manifestYAML: try conversion.yamlText(), messages: messages)
  }

  /// Returns the legacy entries and AddressPools that still have to be converted. An AddressPool that duplicates a
  /// ConfigMap entry is converted only once, and an entry that duplicates an existing BGPPeer is skipped.
  private func unconvertedEntries(
    of document: LegacyDocument
  ) throws(ConversionError) -> (LegacyDocument, [AddressPool], notes: [String]) {
    // Re-encode the parsed document, so that unknown keys are also omitted from the validation.
    let readable: ConfigMap?
    do {
      readable = try configMap.map {
        ConfigMap(
          metadata: $0.metadata, data: [LegacyDocument.dataKey: try document.yamlText()])
      }
    } catch {
      throw .invalid(["the configuration contains characters that cannot be written as YAML"])
    }
    var assembler = ConfigurationAssembler()
    let assessment = assembler.assemble(
      ConfigurationSources(bgpPeers: bgpPeers, legacy: readable, addressPools: addressPools))
    // Errors in the cluster's existing BGPPeers do not affect the conversion.
    let errors = assessment.problems.filter { $0.object.reference.kind != BGPPeer.resource.kind }
    guard errors.isEmpty else {
      throw .invalid(errors.map { "\($0.object): \($0.error)" })
    }
    let duplicates = assessment.warnings.filter { $0.reason == .duplicateDefinition }
      .map(\.object.reference)
    let needed = Set(assessment.configuration.peers.compactMap(\.source.entry))
    var rest = document
    rest.peers.removeAll { !needed.contains("peers[\($0.index)]") }
    let notes = document.peers.filter { !rest.peers.contains($0) }
      .map { "skipping \($0): an equivalent BGPPeer already exists" }
    let pools = addressPools.filter { pool in
      !duplicates.contains { $0.kind == "AddressPool" && $0.name == pool.metadata.name }
    }
    return (rest, pools, notes)
  }
}

package struct ConversionResult: Sendable {
  var conversion: LegacyConversion
  package var manifestYAML: String
  /// Messages that describe what was changed, what was skipped, and any remaining manual steps.
  package var messages: [String]
}

/// The reason why a conversion failed.
package enum ConversionError: Error, Hashable, CustomStringConvertible {
  case nothingToConvert
  /// A document has no kind.
  case noObject
  /// Several ConfigMaps match. The payload lists their names.
  case multipleConfigMaps([String])
  case missingKey(configMap: String)
  case invalid([String])

  package var description: String {
    switch self {
    case .nothingToConvert: "found no MetalLB ConfigMap or AddressPool to convert"
    case .noObject:
      "a document has no kind; if the input is the value of the ConfigMap's \"\(LegacyDocument.dataKey)\" key, use --only-data"
    case .multipleConfigMaps(let names):
      "found more than one MetalLB ConfigMap (\(names.joined(separator: ", "))); use -f with a file that contains only one"
    case .missingKey(let name):
      "ConfigMap \(name) has no data key \"\(LegacyDocument.dataKey)\""
    case .invalid(let errors): errors.joined(separator: "\n")
    }
  }
}
