import KubernetesAPI
import OperatorRendering

/// Reports the objects of the installation that were deleted or overwritten.
extension InstallationChecker {
  /// The advice that restores the objects of the installation.
  func repairAdvice(caveat: String? = nil) -> [Advice] {
    guard cluster.drift?.isFromManifest == true, otherVersion == nil else {
      return [Self.reinstallAdvice] + (caveat.map { [.nextStep($0)] } ?? [])
    }
    return [.fix(commands.metallb("install"), caveat: caveat)]
  }

  /// Returns one problem for each object.
  func driftProblems() -> [Problem] {
    let versionNote = otherVersion.map {
      "; this command expects the objects of version \(ProductVersion.current), but the installed version is \($0)"
    }
    return (cluster.drift?.differences ?? []).map { difference in
      let object = "\(difference.kind.kind) \(difference.name)"
      let caveat =
        difference.kind == InstalledCRD.resource
        ? "the resources of this kind were deleted with the CRD, so apply them again afterward"
        : nil
      return Problem(
        difference.isFailure && otherVersion == nil ? .failed : .warning, .incompleteInstallation,
        object,
        "\(object) \(difference.lack.map { "lacks \($0)" } ?? "is missing")\(versionNote ?? "")",
        advice: repairAdvice(caveat: caveat))
    }
  }

  private var otherVersion: String? { cluster.drift?.otherVersion }
}
