import ClusterConfiguration
import KubernetesAPI
import LegacyConfiguration
import OperatorRendering

/// The owner of the ConfigMap `config`.
enum ConfigMapOwner: Sendable, Hashable {
  /// The ConfigMap does not exist, or the operator rendered it.
  case ownedByOperator
  /// Another client wrote it, and the operator may adopt it now.
  case adopted
  /// A user wrote it, so the operator must not change it.
  case ownedByUser
  /// No ConfigMap has the usual name, but the controller and the speakers read one from a legacy Helm chart instead.
  case ownedByChart(NamespacedName)
  /// The operator should adopt it, but these entries would be lost.
  case adoptionPending(missing: [String])

  /// - Parameters:
  ///   - object: The current ConfigMap.
  ///   - sources: All objects that may replace its entries.
  init(_ object: LiveObject?, sources: @autoclosure () -> ConfigurationSources) {
    guard let object, !object.isRenderedConfigMap else {
      self = .ownedByOperator
      return
    }
    let isAdoptionRequested = object.metadata.annotations[LegacyConfigMap.adoptAnnotation] == "true"
    guard isAdoptionRequested || object.isFromLegacyOperator else {
      self = .ownedByUser
      return
    }
    var sources = sources()
    sources.legacy = ConfigMap(
      metadata: object.metadata, data: [LegacyDocument.dataKey: object.legacyText])
    var assembler = ConfigurationAssembler()
    let missing = assembler.assemble(sources).unmigratedEntries.map(\.description)
    self = missing.isEmpty ? .adopted : .adoptionPending(missing: missing)
  }

  var isManaged: Bool {
    switch self {
    case .ownedByOperator, .adopted: true
    case .ownedByUser, .ownedByChart, .adoptionPending: false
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
  /// The object as a ConfigMap, or nil if it does not have the data key for a configuration document.
  var configMap: ConfigMap? {
    value[path: ["data", LegacyDocument.dataKey]] == nil
      ? nil : try? value.decode(ConfigMap.self)
  }

  var isRenderedConfigMap: Bool {
    metadata.labels[LegacyConfigMap.renderedByLabel] == LegacyConfigMap.renderedBy
  }

  /// Whether upstream's legacy operator wrote the ConfigMap. This is recognized by its field manager or, for the last
  /// versions of that operator, by an owner reference.
  fileprivate var isFromLegacyOperator: Bool {
    isOwnedByMetalLB || ManagedFields(value).hasOnlyLegacyManager
  }

  /// The text of a ConfigMap `config`.
  var legacyText: String { value[path: ["data", LegacyDocument.dataKey]]?.stringValue ?? "" }
}
