import ClusterAccess
import ClusterModel
package import KubernetesAPI
import KubernetesClient
import MetalLBAPI
import OperatorRendering
import Reports
import Timekeeping

extension Installer {
  /// Removes the MetalLB resource, its workloads and the operator. Keeps the CRDs, the configuration and the Namespace.
  ///
  /// - Parameter confirm: A function that is called after the affected Services are listed. It returns whether to proceed.
  /// - Throws: ``Stopped`` or `KubernetesError`.
  package func uninstall(confirm: () -> Bool) async throws {
    let kinds = try Self.manifestKinds() + [MetalLB.resource, DaemonSet.resource]
    try require([await checkPermissions(["delete": kinds])])
    let target = try await readTarget()
    let namespace = target.namespace
    if let failure = target.ownershipFailure() { try require([failure]) }
    let installed = try await installedObjects(in: target)
    // The ServiceAccounts have generic names, so they do not identify an installation.
    guard installed.contains(where: { $0.resource != ServiceAccount.resource }) else {
      write("\nMetalLB is not installed in namespace \(namespace).\n")
      return
    }
    if let failure = target.sharedAccountFailure(installed) { try require([failure]) }
    write("\n" + affectedServicesText(target.loadBalancers) + "\n")
    write(try await settingsText(in: namespace))
    guard confirm() else {
      write("Nothing was changed. To uninstall without a prompt, add --yes.\n")
      throw Stopped()
    }

    try await removeWorkloads(from: target)
    reportSuccess("removed the MetalLB resource, the controller and the speakers")
    try await removeOperator(installed, from: namespace)
    reportSuccess("removed the operator")
    write(
      "\n"
        + style.paragraph(
          "MetalLB is uninstalled. The CRDs, namespace \(namespace), and your pools, advertisements and peers remain."
        ))
  }

  /// Returns the objects of the manifest that exist, except for the Namespace and the CRDs.
  ///
  /// - Throws: ``Stopped`` if one of the objects belongs to a package manager.
  private func installedObjects(in target: InstallTarget) async throws -> [RenderedObject] {
    var installation = OperatorManifest(
      platform: target.platform, namespace: target.namespace,
      image: try ImageReference(OperatorManifest.defaultImage))
    installation.createsNamespace = false
    var installed: [RenderedObject] = []
    for object in try installation.objects() {
      guard let value = try await find(object) else { continue }
      let stored = try object.resource.decoding(value) { try LiveObject($0) }
      if let owner = stored.packageManager { try require([owner.failure(for: stored)]) }
      installed.append(object)
    }
    return installed
  }

  private func affectedServicesText(_ services: [Service]) -> TerminalText {
    var table = TextTable(header: ["SERVICE", "ADDRESSES", "POOL"])
    for service in services where !service.ingressIPs.isEmpty {
      guard let pool = ServiceAnnotations(service.metadata).allocatedFromPool else {
        continue
      }
      table.add([service.namespacedName.description, service.ingressIPs.cell, pool])
    }
    guard !table.isEmpty else { return "No Service has an address from MetalLB.\n" }
    return "These Services will become unreachable at their external addresses:\n\n"
      + table.text(style)
  }

  /// Returns the MetalLB resource in a form that can be applied again. Empty if the resource has no settings.
  private func settingsText(in namespace: String) async throws -> TerminalText {
    let (kind, name) = (MetalLB.resource, MetalLB.singletonName)
    guard let spec = try await client.find(kind, name, namespace: namespace)?["spec"],
      spec.objectValue?.isEmpty == false
    else { return "" }
    let object = kind.object(name, in: namespace, spec: spec)
    return try "These settings will be deleted. Save them if you want to install MetalLB again:\n\n"
      + object.terminalYAML() + "\n"
  }

  private func removeWorkloads(from target: InstallTarget) async throws {
    let namespace = target.namespace
    try await delete(
      MetalLB.resource, NamespacedName(namespace: namespace, name: MetalLB.singletonName))
    // The operator also deletes these objects, but not if it is down or if they were orphaned.
    for kind in OwnedKinds.all(on: target.platform) {
      let owned = try await objects(
        kind, in: kind.isNamespaced ? namespace : nil,
        selector: Inventory.selector(namespace: namespace))
      for object in owned { try await delete(kind, object.metadata.namespacedName) }
    }
    try await wait(for: "the controller and the speakers to stop") {
      try await havePodsStopped([ComponentName.controller, ComponentName.speaker], in: namespace)
    }
    try await removeGossipSecret(from: namespace)
    // A separate frr-k8s installation would keep advertising the speakers' routes.
    let configurations = try await client.unlessAbsent(FRRConfiguration.resource) {
      try await client.listSeparately(FRRConfiguration.self, namespace: nil).objects
    }
    for object in configurations ?? [] where object.isWrittenBySpeaker {
      try await delete(FRRConfiguration.resource, object.metadata.namespacedName)
    }
  }

  /// Deletes the gossip Secret, unless the user has provided it.
  ///
  /// The garbage collector can be late. Upstream's controller creates the Secret only if it is missing at startup, so
  /// after a return to upstream, a late deletion would keep new speakers from starting.
  private func removeGossipSecret(from namespace: String) async throws {
    let secret = try await client.find(
      Secret.self, ObjectName.memberlistSecret, namespace: namespace)
    guard let metadata = secret?.metadata else { return }
    let isGenerated = metadata.ownerReferences.contains { $0.kind == MetalLB.resource.kind }
    if isGenerated { try await delete(Secret.resource, metadata.namespacedName) }
  }

  private func removeOperator(_ objects: [RenderedObject], from namespace: String) async throws {
    for object in objects.reversed() where object.resource == Deployment.resource {
      try await delete(object.resource, object.name)
    }
    // The operator needs its permissions to release its Lease.
    try await wait(for: "the operator to stop") {
      try await havePodsStopped(["operator", "webhook-server"], in: namespace)
    }
    let binding = NamespacedName(namespace: "", name: OperatorManifest.operatorRoleBindingName)
    for object in objects
    where (object.resource, object.name) != (ClusterRoleBinding.resource, binding) {
      try await delete(object.resource, object.name)
    }
    // Delete this binding last, so that an interrupted run can still find the namespace.
    try await delete(ClusterRoleBinding.resource, binding)
  }

  /// Returns whether the components' Pods are gone or past their grace period. Pods on an unreachable node never disappear.
  private func havePodsStopped(_ components: [String], in namespace: String) async throws -> Bool {
    let selector = "app=metallb,component in (\(components.joined(separator: ",")))"
    return try await objects(Pod.resource, in: namespace, selector: selector).allSatisfy { pod in
      pod.metadata.deletionTimestamp.map { $0 < TimeSource.system.wallClock } ?? false
    }
  }

  package func delete(_ kind: ResourceKind, _ name: NamespacedName) async throws {
    try await client.unlessAbsent(kind) {
      try await client.delete(kind, name.name, namespace: name.namespace)
    }
  }
}
