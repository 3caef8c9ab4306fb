import ClusterConfiguration
import KubernetesAPI
import LegacyConfiguration
import MetalLBAPI
import OperatorPlanning
import OperatorRendering

/// The ownership state of the ConfigMap `config`, which determines whether the operator may write it.
enum ConfigMapOwner: Sendable, Hashable {
  /// The ConfigMap does not exist, or the operator rendered it.
  case ownedByOperator
  /// Another client wrote the ConfigMap, and the operator can adopt it without losing any entries.
  case adopted
  /// A user wrote the ConfigMap, so the operator must not change it.
  case ownedByUser
  /// The ConfigMap belongs to another application.
  case foreign
  /// The ConfigMap `config` does not exist. The controller and the speakers instead read the given ConfigMap, which
  /// belongs to a legacy Helm chart.
  case ownedByChart(NamespacedName)
  /// The ConfigMap is eligible for adoption, but the listed entries have no equivalent resources yet and would be lost.
  case adoptionPending(missing: [String])

  /// Determines the owner of the ConfigMap.
  ///
  /// - Parameters:
  ///   - object: The current ConfigMap.
  ///   - sources: The custom resources that may replace the ConfigMap's entries.
  init(_ object: LiveObject?, sources: ConfigurationSources) {
    guard let object, !object.isRenderedConfigMap else {
      self = .ownedByOperator
      return
    }
    let isAdoptionRequested = object.metadata.annotations[LegacyConfigMap.adoptAnnotation] == "true"
    guard
      isAdoptionRequested || object.isOwnedByMetalLB
        || (try? object.value.decode(ConfigMap.self))?.isForeign != true
    else {
      self = .foreign
      return
    }
    guard isAdoptionRequested || object.isFromLegacyOperator else {
      self = .ownedByUser
      return
    }
    var sources = sources
    sources.legacy = ConfigMap(
      metadata: object.metadata, data: [LegacyDocument.dataKey: object.legacyText])
    var assembler = ConfigurationAssembler()
    let missing = assembler.assemble(sources).unmigratedEntries.map(\.description)
    self = missing.isEmpty ? .adopted : .adoptionPending(missing: missing)
  }

  var isManagedByOperator: Bool {
    switch self {
    case .ownedByOperator, .adopted: true
    case .ownedByUser, .foreign, .ownedByChart, .adoptionPending: false
    }
  }
}

extension Sequence<LiveObject> {
  /// The name of a legacy chart's ConfigMap, if the controller and the speakers use it.
  var legacyChartConfigMap: NamespacedName? {
    compactMap(\.configMap).legacyConfiguration(named: LegacyDocument.configMapName)
      .flatMap { $0.isFromLegacyChart ? $0.namespacedName : nil }
  }
}

extension LiveObject {
  /// The object as a ConfigMap, or `nil` if it does not contain a legacy configuration document.
  var configMap: ConfigMap? {
    value[path: ["data", LegacyDocument.dataKey]] == nil
      ? nil : try? value.decode(ConfigMap.self)
  }

  var isRenderedConfigMap: Bool {
    metadata.labels[LegacyDocument.renderedByLabel] == LegacyDocument.renderedByOperator
  }

  /// Returns the merge patch that turns a rendered ConfigMap into a user's ConfigMap, or `nil` unless another client has
  /// overwritten the document that the operator applied.
  ///
  /// A ConfigMap that was restored from a backup does not count as overwritten, because the operator owns either all or
  /// none of its fields.
  func releasePatch() throws -> JSONValue? {
    guard isRenderedConfigMap, configMap != nil,
      let fields = ManagedFields(value).fieldsApplied(by: FieldManager.renderedObjects),
      fields["f:data"]?["f:\(LegacyDocument.dataKey)"] == nil
    else { return nil }
    let otherOwners = metadata.ownerReferences.filter { $0.kind != MetalLB.resource.kind }
    return [
      "metadata": [
        "resourceVersion": .string(metadata.resourceVersion ?? ""),
        "labels": [LegacyDocument.renderedByLabel: .null, Inventory.label: .null],
        "annotations": [AppliedAnnotations.hashAnnotation: .null],
        "ownerReferences": try JSONValue(encoding: otherOwners),
      ]
    ]
  }

  /// Whether upstream's legacy operator wrote the ConfigMap, based on the field manager or on the owner reference
  /// that the operator's final versions set.
  fileprivate var isFromLegacyOperator: Bool {
    isOwnedByMetalLB || ManagedFields(value).hasOnlyLegacyManager
  }

  /// The legacy configuration document in this ConfigMap, or an empty string if there is none.
  var legacyText: String { value[path: ["data", LegacyDocument.dataKey]]?.stringValue ?? "" }
}
