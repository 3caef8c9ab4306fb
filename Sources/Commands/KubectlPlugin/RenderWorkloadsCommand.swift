import ArgumentParser
import KubernetesAPI
import KubernetesYAML
import MetalLBAPI
import OperatorRendering
import Reports

struct RenderWorkloadsCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "workloads",
    abstract: "Print the objects that the operator would create for a MetalLB resource.",
    discussion: """
      Owner references are omitted, because they depend on the cluster.

      Examples:
        # Preview the objects for a MetalLB resource
        kubectl metallb render workloads -f metallb.yaml
      """)

  @OptionGroup var options: RenderOptions

  func run() throws {
    let installation = try options.makeInstallation()
    let metalLB = try options.makeMetalLB(namespace: installation.namespace)
    let environment: OperatorEnvironment
    do {
      environment = try OperatorEnvironment(variables: installation.operatorVariables)
    } catch {
      throw ValidationError("\(error)")
    }
    let problems = MetalLBValidation.problems(
      in: metalLB.spec ?? .init(), environment: environment)
    guard problems.isEmpty else {
      throw ValidationError(problems.map(\.description).joined(separator: "\n"))
    }
    let backend = BGPBackend.effective(for: metalLB, environment: environment, speaker: nil)
    for warning in MetalLBValidation.warnings(about: metalLB, backend: backend) {
      writeToStandardError("warning: \(warning.message)")
    }
    let ports =
      installation.apiServerPorts.isEmpty
      ? environment.apiServerPorts(discovered: []) : installation.apiServerPorts
    let objects = try Workloads.render(
      RenderingInput(
        metalLB: metalLB, environment: environment, platform: installation.platform,
        backend: backend, apiServerPorts: ports))
    for object in objects {
      var value = object.value
      value[path: ["metadata", "ownerReferences"]] = nil
      print("---\n\(try value.yamlText())", terminator: "")
    }
  }
}
