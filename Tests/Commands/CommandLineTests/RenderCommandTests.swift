import Foundation
import Testing

/// Runs `metallb render` as users do.
@Suite(.timeLimit(.minutes(2))) struct RenderCommandTests {
  private func samplePath(_ name: String) -> String {
    MetalLBBinary.checkout.appending(path: "samples/\(name)").path
  }

  @Test func `An installation includes the MetalLB resource of a file`() async throws {
    let outcome = try await MetalLBBinary.run([
      "render", "install", "--filename", samplePath("metallb-advanced.yaml"), "--metallb-namespace",
      "lb",
      "--image", "example.org/metallb:1@sha256:\(String(repeating: "a", count: 64))",
    ])
    #expect(outcome.isSuccess, "\(outcome.errorOutput)")
    let documents = outcome.output.split(separator: "---\n")
    #expect(!outcome.output.contains("\nkind: Namespace\n"))
    #expect(documents.last?.contains("kind: MetalLB") == true)
    #expect(documents.last?.contains("namespace: lb") == true)
    #expect(outcome.output.contains("example.org/metallb:1@sha256:aaaa"))
  }

  @Test func `The rule file has the alerts of the PrometheusRule`() async throws {
    let outcome = try await MetalLBBinary.run(["render", "rules", "--metallb-namespace", "lb"])
    #expect(outcome.isSuccess && outcome.output.hasPrefix("groups:\n"), "\(outcome.errorOutput)")
    #expect(outcome.output.ranges(of: "- alert: MetalLB").count == 23)
    #expect(outcome.output.contains("lb|") && !outcome.output.contains("metallb-system"))
  }

  @Test(arguments: ["kubernetes", "openshift"])
  func `Manifests use the image tag of their version, so that kubelets use the preloaded image`(
    platform: String
  ) async throws {
    let version = try await MetalLBBinary.run(["--version"]).output.split(separator: "\n").joined()
    let manifest = try await MetalLBBinary.run(["render", "install", "--platform", platform])
    let images = manifest.output.split(separator: "\n").map { $0.drop { " -".contains($0) } }
      .filter { $0.hasPrefix("image: ") }.map { $0.dropFirst("image: ".count) }
    #expect(images.count == 2)
    #expect(Set(images) == ["localhost/metallb:v\(version)"])
    #expect(!manifest.output.contains("imagePullPolicy"))
    // The image archive that `hack/image` builds uses the same image name as the manifests.
    let script = try String(
      contentsOf: MetalLBBinary.checkout.appending(path: "hack/image"), encoding: .utf8)
    #expect(script.contains("name=$(\"$binary\" render install | sed"))
    #expect(!script.contains("localhost/metallb"))
  }

  @Test(arguments: [
    ([], true), (["--metallb-namespace", "kube-system"], false), (["--no-create-namespace"], false),
    (["--metallb-namespace", "lb", "--create-namespace"], true),
  ])
  func `The manifest includes the Namespace only if it is safe to delete`(
    options: [String], hasNamespace: Bool
  ) async throws {
    let outcome = try await MetalLBBinary.run(["render", "install"] + options)
    #expect(outcome.isSuccess, "\(outcome.errorOutput)")
    #expect(outcome.output.contains("\nkind: Namespace\n") == hasNamespace)
  }

  /// Each case passes the wrong kind of file to a subcommand, which must reject it instead of treating it as empty.
  @Test(arguments: [
    (
      ["install", "--filename"], "{apiVersion: v1, kind: Pod, metadata: {name: a}}",
      "MetalLB resource"
    ),
    (["leftovers"], "", "no object"), (["leftovers"], "speaker: {}", "kind"),
    (
      ["leftovers"],
      "{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: a}}",
      "helm get manifest"
    ),
  ])
  func `A document of another kind is rejected`(
    command: [String], text: String, reason: String
  ) async throws {
    let file = FileManager.default.temporaryDirectory.appending(
      path: "metallb-other-\(UUID().uuidString).yaml")
    defer { try? FileManager.default.removeItem(at: file) }
    try Data(text.utf8).write(to: file)
    let rejected = try await MetalLBBinary.run(["render"] + command + [file.path])
    #expect(!rejected.isSuccess && rejected.output.isEmpty, "\(rejected)")
    #expect(rejected.errorOutput.contains(reason), "\(rejected.errorOutput)")
  }

  @Test func `Workloads are rendered from a MetalLB resource`() async throws {
    let outcome = try await MetalLBBinary.run([
      "render", "workloads", "-f", samplePath("metallb-advanced.yaml"), "--platform", "openshift",
      "--speaker-image", "example.org/speaker:2",
    ])
    #expect(outcome.isSuccess, "\(outcome.errorOutput)")
    #expect(outcome.output.contains("kind: SecurityContextConstraints"))
    #expect(outcome.output.contains("--lb-class=example.com/metallb"))
    #expect(outcome.output.contains("image: example.org/speaker:2"))
    #expect(!outcome.output.contains("ownerReferences"))
  }

  @Test(arguments: ["bundle", "chart", "kustomization"])
  func `The generators of the repository's files are not commands`(name: String) async throws {
    let outcome = try await MetalLBBinary.run(["render", name])
    #expect(outcome.exitCode == 64)
    #expect(outcome.errorOutput.contains("Unknown command"), "\(outcome.errorOutput)")
  }

  @Test(arguments: [
    (["render", "workloads", "-f", "/nonexistent"], "cannot read /nonexistent"),
    (["render", "install", "--image", "a:b:c d"], "--image"),
    (["render", "install", "--api-port", "0"], "65535"),
  ])
  func `Invalid input produces a one-line error`(arguments: [String], text: String) async throws {
    let outcome = try await MetalLBBinary.run(arguments)
    #expect(!outcome.isSuccess)
    #expect(outcome.output.isEmpty)
    #expect(outcome.errorOutput.contains(text), "\(outcome.errorOutput)")
  }
}
