import Foundation
import GoldenFiles
import KubernetesAPI
import OperatorRendering
import Packaging
import Testing

/// Checks that `bundle/` matches the rendered manifests, Helm chart and OLM bundles.
@Suite struct ShippedFilesTests {
  private static let bundleDirectory = URL(filePath: #filePath).deletingLastPathComponent()
    .appending(path: "../../../bundle").standardized

  /// Returns the expected contents of the directory, keyed by path.
  static func expectedFiles() throws -> [String: String] {
    let image = try ImageReference(OperatorManifest.defaultImage)
    var files: [String: String] = [:]
    for platform in Platform.allCases {
      for file in try OperatorBundle.files(OperatorManifest(platform: platform, image: image)) {
        // The bundle for plain Kubernetes, which suits most clusters, is at the same path as upstream's bundle.
        let directory = platform == .kubernetes ? "" : "\(platform.rawValue)/"
        files[directory + file.path] = file.text
      }
    }
    for file in try HelmChart.files() { files["chart/\(file.path)"] = file.text }
    for file in try Kustomization.files() { files[file.path] = file.text }
    files["metallb-operator.yaml"] = try OperatorManifest(platform: .kubernetes, image: image)
      .manifest()
    files["metallb-operator-openshift.yaml"] =
      try OperatorManifest(platform: .openshift, image: image).manifest()
    return files
  }

  @Test func `Every shipped file matches the rendered output`() throws {
    for (path, text) in try Self.expectedFiles() {
      try expectGenerated(text, at: "bundle/\(path)")
    }
  }

  @Test func `The latest changelog entry is for the current version`() throws {
    let text = try String(
      contentsOf: Self.bundleDirectory.appending(path: "../CHANGELOG.md"), encoding: .utf8)
    let heading = text.split(separator: "\n").first { $0.hasPrefix("## ") }
    #expect(heading?.hasPrefix("## \(ProductVersion.current) - ") == true)
  }

  @Test func `No other file is shipped`() throws {
    let names = try #require(
      FileManager.default.enumerator(atPath: Self.bundleDirectory.path)?.allObjects as? [String])
    let present = names.filter { name in
      var isDirectory: ObjCBool = false
      _ = FileManager.default.fileExists(
        atPath: Self.bundleDirectory.appending(path: name).path, isDirectory: &isDirectory)
      return !isDirectory.boolValue
    }
    #expect(Set(present) == Set(try Self.expectedFiles().keys))
  }
}
