import ArgumentParser
import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import OperatorRendering

struct RenderRulesCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rules",
    abstract: "Print the alerting rules as a Prometheus rule file.",
    discussion: """
      These are the rules that the operator deploys as a PrometheusRule. They need the label pod on each series.

      Examples:
        # Save the rules for the rule_files setting of Prometheus
        kubectl metallb render rules > metallb-rules.yaml
      """)

  @Option(
    name: .customLong("metallb-namespace"),
    help: ArgumentHelp("Namespace in which MetalLB runs.", valueName: "namespace"))
  var namespace = OperatorManifest.defaultNamespace

  func run() throws {
    let image = try ImageReference(OperatorManifest.defaultImage)
    let input = RenderingInput(
      metalLB: MetalLB(metadata: ObjectMeta(name: MetalLB.singletonName)),
      environment: OperatorEnvironment(
        namespace: namespace, images: .init(controller: image, speaker: image)),
      platform: .kubernetes)
    print(try PrometheusRules.ruleFile(input).yamlText(), terminator: "")
  }
}
