import KubernetesAPI
import Testing

@testable import OperatorRendering
@testable import Packaging

@Suite struct HelmReferenceTests {
  @Test func `The Helm value reference is up to date`() throws {
    let settings = ChartSetting.all(
      repository: try ImageReference(OperatorManifest.defaultImage).repository)
    var page = ReferencePage(title: "Helm values")
    page.add(
      """
      This page lists the values of the Helm chart. Helm validates values against the chart's schema and rejects \
      misspelled names. To install the chart, see [Install with Helm](../installation/helm.md).
      """)
    page.add("## Chart values")
    func add(_ setting: ChartSetting, prefix: String) {
      page.addEntry(
        prefix + setting.name, setting.defaultValue.map { ["default: `\($0.jsonText)`"] } ?? [],
        ReferencePage.markdown(setting.description))
      for member in setting.members { add(member, prefix: "\(prefix)\(setting.name).") }
    }
    for setting in settings { add(setting, prefix: "") }
    page.add(
      """
      For the fields of `spec`, see the [MetalLB resource](crds.md#metallb-spec). For the keys of `environment`, see \
      [Operator environment variables](operator-environment.md).
      """)

    // The chart's README ends with three tables: the supported, the ignored and the rejected values of the upstream chart.
    let readme = try HelmChart.readme(settings: settings)
    let tables = readme.split(separator: "\n\n").filter { $0.hasPrefix("|") }.suffix(3).map {
      table in
      table.split(separator: "\n").dropFirst(2).map {
        $0.dropFirst(2).dropLast(2).split(separator: " | ")
      }
    }
    try #require(tables.count == 3 && tables.joined().allSatisfy { $0.count == 2 })
    page.add("## Supported values of the upstream chart")
    page.add(
      """
      You can reuse a values file that was written for the upstream MetalLB chart. Each of the following values maps to \
      the setting shown next to it. Settings in `spec` and `environment` take precedence.
      """)
    page.add(tables[0].map { "- **\($0[0])**: \($0[1])" }.joined(separator: "\n"))
    page.add("## Ignored values of the upstream chart")
    page.add("The chart accepts the following values, but they have no effect.")
    func addReasons(_ rows: [[Substring]]) {
      for row in rows {
        page.add("- \(row[0])")
        page.add("    Reason: \(ReferencePage.markdown(String(row[1]))).")
      }
    }
    addReasons(tables[1])
    page.add("## Rejected values of the upstream chart")
    page.add(
      """
      The following values restrict access in a way that this chart cannot. The release fails unless they keep upstream's \
      defaults.
      """)
    addReasons(tables[2])
    try page.expectUpToDate(named: "helm-values.md")
  }
}
