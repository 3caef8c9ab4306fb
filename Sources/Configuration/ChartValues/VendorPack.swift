import KubernetesAPI
import KubernetesYAML
import MetalLBAPI

/// Reads the values of a vendor pack, which is a platform vendor's packaging of MetalLB. A pack has its settings under
/// either `charts` (the chart flavor) or `manifests` (the manifest flavor).
extension ChartValuesBuilder {
  /// Reads a whole file in any of the supported layouts.
  mutating func read(_ document: JSONValue) {
    let initialProblemCount = problems.count
    defer { rejectUnrelatedFile(document, initialProblemCount: initialProblemCount) }
    var rest = document
    if let pack = rest["pack"] {
      Self.packWalker.walk(pack, prefix: ["pack"], into: &self)
      rest["pack"] = nil
    }
    if let manifests = rest["manifests"] {
      Self.manifestWalker.walk(manifests, prefix: ["manifests"], into: &self)
      addVendorPackPool()
      rest["manifests"] = nil
    }
    if let charts = rest["charts"] {
      readCharts(charts)
      rest["charts"] = nil
    }
    if let nested = rest["metallb"] {
      UpstreamChart.walker.walk(nested, prefix: ["metallb"], into: &self)
      rest["metallb"] = nil
    }
    UpstreamChart.walker.walk(rest, prefix: [], into: &self)
  }

  /// Rejects a file that has no known keys. Such a file probably belongs to another chart or tool.
  private mutating func rejectUnrelatedFile(_ document: JSONValue, initialProblemCount: Int) {
    let keys = document.objectValue?.keys ?? []
    let unknown = Set(problems[initialProblemCount...].filter { $0.reason == .unknown }.map(\.path))
    guard !keys.isEmpty, unknown.isSuperset(of: keys), document.containsEnabledValue else { return }
    report(
      .invalid, "",
      """
      the file contains no known MetalLB chart values; if they are nested under other keys, \
      move them to the top level
      """
    )
  }

  private mutating func readCharts(_ charts: JSONValue) {
    guard let members = requireMapping(charts, at: "charts") else { return }
    for (name, chart) in members {
      let path = "charts.\(name)"
      guard name == "metallb-full" || name == "metallb" else {
        report(.unknown, path)
        continue
      }
      guard let parts = requireMapping(chart, at: path) else { continue }
      if name == "metallb" {
        UpstreamChart.walker.walk(chart, prefix: ["charts", name], into: &self)
        continue
      }
      for (part, value) in parts {
        switch part {
        case "configuration": readConfiguration(value, at: "\(path).\(part)")
        case "metallb":
          UpstreamChart.walker.walk(value, prefix: ["charts", name, part], into: &self)
        default: report(.unknown, "\(path).\(part)")
        }
      }
    }
  }

  /// Reads objects that are keyed by the plural name of their kind and then by object name.
  private mutating func readConfiguration(_ configuration: JSONValue, at path: String) {
    guard let kinds = requireMapping(configuration, at: path) else { return }
    for (plural, byName) in kinds {
      guard let kind = Self.configurationKinds.first(where: { $0.plural == plural }) else {
        report(.unknown, "\(path).\(plural)")
        continue
      }
      guard !byName.isEmptyValue else { continue }
      guard let named = byName.objectValue else {
        report(.invalid, "\(path).\(plural)", "expected a map from names to objects")
        continue
      }
      for (name, object) in named where !object.isNull {
        addObject(object, name: name, kind: kind, at: "\(path).\(plural).\(name)")
      }
    }
  }

  private mutating func addObject(
    _ object: JSONValue, name: String, kind: ResourceKind, at path: String
  ) {
    guard let members = requireMapping(object, at: path) else { return }
    var result: JSONValue = [
      "apiVersion": .string(kind.apiVersion), "kind": .string(kind.kind),
      "metadata": ["name": .string(name)],
    ]
    for (key, value) in members {
      switch key {
      case "spec": result["spec"] = value
      case "labels", "annotations": result[path: ["metadata", key]] = value
      default: report(.unknown, "\(path).\(key)")
      }
    }
    objects.append(result)
  }

  /// The kinds that the `configuration` key can contain.
  private static let configurationKinds = [
    IPAddressPool.resource, L2Advertisement.resource, BGPAdvertisement.resource, BGPPeer.resource,
    Community.resource, BFDProfile.resource,
  ]

  /// The rules for the `manifests` key, which configures a layer 2 pool.
  private static let manifestWalker = ValueWalker([
    .string("metallb.images.controller") { $0.options.controllerImage = $1 },
    .string("metallb.images.speaker") { $0.options.speakerImage = $1 },
    .string("metallb.namespace") { $0.options.namespace = $1 },
    .flag("metallb.avoidBuggyIps") { $0.vendorPackPool["avoid-buggy-ips"] = .bool($1) },
    .custom("metallb.addresses") { builder, value, _ throws(ChartValueError) in
      let addresses = try value.requireStrings()
      guard !addresses.isEmpty else {
        throw ChartValueError("expected at least one address range or CIDR")
      }
      builder.vendorPackPool["addresses"] = .strings(addresses)
    },
  ])

  /// Writes the layer 2 pool from the `manifests` key to the legacy ConfigMap, as the vendor pack does.
  private mutating func addVendorPackPool() {
    guard vendorPackPool["addresses"] != nil else { return }
    var pool: JSONValue = ["name": "default", "protocol": "layer2"]
    for key in ["addresses", "avoid-buggy-ips"] { pool[key] = vendorPackPool[key] }
    do throws(ChartValueError) {
      try addConfigMap(["address-pools": [pool]])
    } catch {
      report(.invalid, "manifests.metallb.addresses", error.message)
    }
  }

  /// The rules for the `pack` key, which sets the namespace of the installation.
  /// The images and charts under `content` are ignored, because only the vendor's platform uses them.
  private static let packWalker = ValueWalker([
    .custom("content") { _, _, _ in },
    .string("namespace") { $0.options.namespace = $1 },
    .custom("namespaceLabels") { builder, value, path throws(ChartValueError) in
      try builder.addNamespaceLabels(value, at: path)
    },
  ])

  /// Reads labels in the form `"metallb-system": "a=b,c=d"`. A label that contains a vendor template is reported and
  /// skipped.
  private mutating func addNamespaceLabels(_ value: JSONValue, at path: String)
    throws(ChartValueError)
  {
    guard let members = value.objectValue else {
      throw ChartValueError("expected a map from namespace names to label lists")
    }
    for (_, list) in members {
      for pair in try list.requireString().split(separator: ",") {
        let parts = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        let key = String(parts[0].filter { $0 != " " })
        guard parts.count == 2, !key.isEmpty else {
          throw ChartValueError("expected key=value, got \"\(pair)\"")
        }
        guard !parts[1].contains("{{") else {
          report(
            .withoutEffect, "\(path).\(key)",
            "the value contains a template that only the pack vendor's platform can evaluate")
          continue
        }
        options.namespaceLabels[key] = String(parts[1])
      }
    }
  }

  /// Stores legacy configuration in the ConfigMap that the controller and the speakers read.
  mutating func addConfigMap(_ value: JSONValue) throws(ChartValueError) {
    guard !value.isEmptyValue else { return }
    guard value.objectValue != nil, let text = try? value.yamlText() else {
      throw ChartValueError("expected the configuration as a YAML mapping")
    }
    objects.append([
      "apiVersion": "v1", "kind": "ConfigMap", "metadata": ["name": "config"],
      "data": ["config": .string(text)],
    ])
  }
}
