internal import KubernetesAPI
internal import KubernetesClient
internal import KubernetesYAML
internal import TestEnvironment

/// A control plane that is reset through etcd after each test.
///
/// A reset takes milliseconds, whereas starting a server or installing the CRDs takes seconds of CPU time.
actor ReusableControlPlane {
  private struct InstalledCRD {
    var text: String
    var revision: String?
  }

  private static let crdPrefix = "/registry/apiextensions.k8s.io/customresourcedefinitions/"
  /// The etcd key prefixes that are not reset, because the control plane maintains them.
  private static let ignoredPrefixes = [
    "masterleases/", "leases/kube-system/apiserver-", "apiregistration.k8s.io/", "flowschemas/",
    "configmaps/kube-system/extension-apiserver-", "configmaps/kube-system/kube-apiserver-",
  ].map { "/registry/\($0)" }

  let plane: ControlPlane
  private let client: APIClient
  private let etcd: EtcdClient
  /// The storage before the first test.
  private var baseline: [String: EtcdClient.Entry]
  /// The CRDs that are kept for later tests, by etcd key.
  private var crds: [String: InstalledCRD] = [:]

  init(_ plane: ControlPlane) async throws {
    let etcd = EtcdClient(of: plane)
    baseline = try await etcd.entries(keysOnly: false)
    client = APIClient(configuration: try .kubeconfig(text: plane.kubeconfig))
    self.plane = plane
    self.etcd = etcd
  }

  /// Installs the CRDs that are missing or different. Each text is one YAML document.
  func setCRDs(_ texts: [String], removesOthers: Bool) async throws {
    let missing = try texts.filter { text in !crds.values.contains { $0.text == text } }
      .map { (text: $0, document: try JSONValue(yaml: $0)) }
    let keys = missing.map { Self.crdPrefix + $0.document.namespacedName.name }
    for (key, crd) in crds where keys.contains(key) || removesOthers && !texts.contains(crd.text) {
      try await removeCRD(key)
    }
    guard !missing.isEmpty else { return }
    try await client.installCRDs(missing.map(\.document))
    let entries = try await etcd.entries(keysOnly: true)
    for (key, crd) in zip(keys, missing) {
      crds[key] = InstalledCRD(text: crd.text, revision: entries[key]?.revision)
    }
  }

  /// Restores the original objects, and deletes all others except unchanged CRDs.
  func reset() async throws {
    let present = try await etcd.entries(keysOnly: true)
    crds = crds.filter { present[$0.key]?.revision == $0.value.revision }
    let added = present.keys.filter { baseline[$0] == nil && crds[$0] == nil && !isIgnored($0) }
    // Delete the namespaces first, so that controllers do not create their contents again.
    let namespaces = added.filter { $0.hasPrefix("/registry/namespaces/") }
    let addedCRDs = added.filter { $0.hasPrefix(Self.crdPrefix) }
    try await etcd.delete(namespaces + Set(added).subtracting(namespaces + addedCRDs))
    for key in addedCRDs { try await removeCRD(key) }
    for (key, entry) in baseline where present[key]?.revision != entry.revision && !isIgnored(key) {
      let revision = try await etcd.put(key, value: entry.value)
      baseline[key]?.revision = revision
    }
  }

  private func isIgnored(_ key: String) -> Bool {
    Self.ignoredPrefixes.contains(where: key.hasPrefix)
  }

  /// Deletes a CRD, and waits until discovery no longer lists its resource.
  private func removeCRD(_ key: String) async throws {
    crds[key] = nil
    try await etcd.delete([key])
    let name = key.dropFirst(Self.crdPrefix.count)
    let plural = String(name.prefix { $0 != "." })
    let group = name.dropFirst(plural.count + 1)
    try await pollUntil("the CRD \(name) is no longer served") {
      do {
        for version in try await client.getJSON("/apis/\(group)")["versions"]?.arrayValue ?? [] {
          let list = try await client.getJSON("/apis/\(version["groupVersion"]?.stringValue ?? "")")
          let resources = list["resources"]?.arrayValue ?? []
          if resources.contains(where: { $0["name"]?.stringValue == plural }) { return false }
        }
      } catch let error as KubernetesError where error.isNotFound {}
      return true
    }
  }
}
