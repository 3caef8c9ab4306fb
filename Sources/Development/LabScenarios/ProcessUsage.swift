internal import LabCluster
internal import NetworkLab

/// The memory, file descriptor and thread usage of one MetalLB process.
struct ProcessUsage: Sendable, Hashable {
  /// The paths of the binaries inside the containers.
  static let binaries = ["/manager", "/controller", "/speaker"]

  /// One of ``binaries``.
  var binary: String
  var node: String
  var processID: Int32
  var memory: BinaryMemoryUsage.Usage
  var descriptorCount: Int
  var threadCount: Int

  /// Measures the processes in all Pods, excluding shells and other helpers.
  static func measure(in session: LabSession) -> [ProcessUsage] {
    session.topology.nodes.flatMap { node in
      session.cluster.processes(on: node.name).compactMap { process in
        guard let binary = LabFiles.arguments(ofProcess: process).first,
          binaries.contains(binary),
          let status = try? LabFiles.read("/proc/\(process)/status"),
          let memory = BinaryMemoryUsage.Usage(inStatus: status)
        else { return nil }
        return ProcessUsage(
          binary: binary, node: node.name, processID: process, memory: memory,
          descriptorCount: LabFiles.list("/proc/\(process)/fd").count,
          threadCount: LabFiles.list("/proc/\(process)/task").count)
      }
    }
  }
}
