internal import FoundationEssentials
internal import KubernetesClient
internal import Subprocess

extension TestCluster {
  /// Runs Kubernetes' Deployment, ReplicaSet and DaemonSet controllers until the task is canceled. They act on the whole
  /// cluster, so use an exclusive cluster.
  package func runWorkloadControllers() async throws {
    let file = FileManager.default.temporaryDirectory.appending(path: uniqueName("controllers"))
    try Data(kubeconfig.utf8).write(to: file)
    defer { try? FileManager.default.removeItem(at: file) }
    let result = try await Subprocess.run(
      .name("env"),
      arguments: [
        try ControlPlane.path(ofBinary: "kube-controller-manager"), "--kubeconfig=\(file.path)",
        "--leader-elect=false", "--secure-port=0",
        "--controllers=deployment-controller,replicaset-controller,daemonset-controller",
      ], output: .discarded, error: .discarded)
    try Task.checkCancellation()
    throw ControlPlaneError(
      description: "kube-controller-manager exited: \(result.terminationStatus)")
  }
}
