package import KubernetesAPI
package import OperatorRendering

/// The differences between an installation of this project's operator and the objects that it should consist of.
package struct InstallationDrift: Sendable {
  package var differences: [ExpectedInstallation.Difference]
  /// The installation's version, unless it is the version of this command. Its objects may then differ too.
  package var otherVersion: String?
  /// Whether the operator was installed with kubectl or `install`.
  package var isFromManifest: Bool

  package init(
    differences: [ExpectedInstallation.Difference], otherVersion: String?, isFromManifest: Bool
  ) {
    self.differences = differences
    self.otherVersion = otherVersion
    self.isFromManifest = isFromManifest
  }

}

extension ObjectMeta {
  /// Whether the object has the owner label of the Operator Lifecycle Manager (OLM), either the classic one or OLM v1.
  package var isManagedByOLM: Bool {
    ["olm.owner", "olm.operatorframework.io/owner-name"].contains(where: labels.keys.contains)
  }

  var helmRelease: String? { annotations["meta.helm.sh/release-name"] }
}

extension LiveObject {
  /// Helm or the Operator Lifecycle Manager, if either has marked the object as its own.
  package var packageManager: OtherOwner? {
    if metadata.isManagedByOLM {
      return OtherOwner(name: "the Operator Lifecycle Manager", page: "olm.md")
    }
    return metadata.helmRelease.map {
      OtherOwner(name: "the Helm release \($0)", page: "helm.md")
    }
  }

  private var isAppliedByKubectl: Bool {
    let managers = ["kubectl", "kubectl-client-side-apply", "kubectl-create"]
    let entries = value[path: ["metadata", "managedFields"]]?.arrayValue ?? []
    return entries.compactMap { $0["manager"]?.stringValue }.contains(where: managers.contains)
  }

  /// The version that a Deployment of the manifest records, or `unknown`. Nil if it is the version of this command.
  package var otherVersion: String? {
    let version = metadata.labels[ProductVersion.label] ?? "unknown"
    return version == ProductVersion.current ? nil : version
  }

  /// Whether the object is an operator's Deployment that was applied with kubectl or `install`, under its original name.
  package var isOperatorFromManifest: Bool {
    metadata.name == OperatorDeployment.name && isAppliedByKubectl && packageManager == nil
  }
}

/// The owner of an installation that `install` and `uninstall` leave alone.
package struct OtherOwner {
  package var name: String
  /// The page of the installation guide that applies to such an installation.
  package var page: String

  package init(name: String, page: String) {
    self.name = name
    self.page = page
  }

}
