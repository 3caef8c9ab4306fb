package import KubernetesAPI
import MetalLBAPI

extension PodSpec {
  /// The containers that run FRR next to a component.
  private static let frrContainerNames: Set = [
    "frr", "reloader", "frr-metrics", "frr-status", "cp-frr-files", "cp-reloader", "cp-metrics",
    "cp-frr-status",
  ]

  /// Whether one of MetalLB's containers has this name.
  package static func isKnownContainer(_ name: String) -> Bool {
    var spec = PodSpec()
    spec.containers = [Container(name: name, image: "")]
    return frrContainerNames.contains(name) || spec.componentContainer != nil
  }

  /// The names of the containers that something else has added to one of MetalLB's Pods.
  package var sidecarNames: Set<String> {
    let main = componentContainer ?? (containers?.count == 1 ? containers?.first : nil)
    let names = ((containers ?? []) + (initContainers ?? [])).map(\.name)
    return Set(names.filter { $0 != main?.name }).subtracting(Self.frrContainerNames)
  }
}
