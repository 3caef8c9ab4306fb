import ChartValues
import Foundation
import MetalLBAPI
import Testing

/// Checks the sample values for Helm charts and packs in `samples/values/`.
@Suite struct SampleValuesTests {
  static let directory = URL(filePath: #filePath).deletingLastPathComponent()
    .appending(path: "../../../samples/values").standardizedFileURL

  @Test(arguments: [
    ("chart.yaml", 0, "native"), ("pack-manifest.yaml", 1, nil), ("pack-chart.yaml", 2, "frr"),
    ("pack-airgap.yaml", 0, nil as String?),
  ])
  func `The sample values are usable`(file: String, objects: Int, backend: String?) throws {
    let text = try String(contentsOf: Self.directory.appending(path: file), encoding: .utf8)
    let values = try ChartValues(yaml: text, namespace: "metallb-system")
    #expect(values.isUsable)
    #expect(values.problems.allSatisfy { $0.path.hasSuffix("enforce-version") })
    #expect(values.objects.count == objects)
    #expect(values.metalLB.spec?.bgpBackend == backend)
  }
}
