import ArgumentParser
import ChangePlanning
import KubernetesAPI
import KubernetesYAML
import OperatorRendering

struct RenderLeftoversCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "leftovers",
    abstract: "List the objects of a previous MetalLB installation that are no longer needed.",
    discussion: """
      Pass the output to kubectl delete after a migration. The output never includes pools, peers or CRDs.

      Examples:
        # List the leftovers of an installation from a manifest
        kubectl metallb render leftovers metallb-native.yaml

        # List the leftovers of a Helm release
        helm -n metallb-system get manifest metallb > release.yaml
        kubectl metallb render leftovers release.yaml
      """)

  @Argument(
    help:
      "File or directory with the manifest of the previous installation. Use - for standard input.")
  var manifest: String

  @OptionGroup var options: RenderOptions

  func run() throws {
    let objects = try readManifest()
    let installation = try options.makeInstallation()
    for reference in try installation.obsoleteObjects(in: objects) {
      print("---\n\(try reference.yamlText())", terminator: "")
    }
  }

  /// Reads the manifest's objects. Input that is not a manifest is rejected, because the empty output would wrongly
  /// suggest that there are no leftovers. A Helm release object is also rejected, because deleting it would remove
  /// everything that the release installed.
  private func readManifest() throws -> [JSONValue] {
    let objects = try readObjects([manifest])
    guard !objects.isEmpty else { throw ValidationError("\(manifest): no objects found") }
    if let release = objects.first(where: \.declaresHelmRelease) {
      throw ValidationError(
        "\(manifest): a \(release["kind"]?.stringValue ?? "") only references a Helm release; pass the output of \"helm get manifest\" instead"
      )
    }
    return objects
  }
}
