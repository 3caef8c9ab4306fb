import KubernetesAPI

extension JSONValue {
  /// Returns a Pod for a dry run, built from the template of this workload.
  func samplePod(of workload: ObjectKey, uid: String) throws -> JSONValue? {
    guard var pod = self[path: ["spec", "template"]] else { return nil }
    let (kind, name) = (workload.resource, workload.name.name)
    // Some policies reject Pods that have no owner.
    let owner = OwnerReference(
      apiVersion: kind.apiVersion, kind: kind.kind, name: name, uid: uid, controller: true)
    pod["apiVersion"] = "v1"
    pod["kind"] = "Pod"
    pod[path: ["metadata", "name"]] = .string("\(name)-sample")
    pod[path: ["metadata", "namespace"]] = .string(workload.name.namespace)
    pod[path: ["metadata", "ownerReferences"]] = .array([try JSONValue(encoding: owner)])
    return pod
  }
}
