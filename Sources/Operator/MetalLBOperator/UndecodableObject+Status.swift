import KubernetesAPI
import MetalLBAPI

extension Presence<MetalLB> {
  /// The resource. An undecodable resource is represented by its metadata and status, so that the operator can report on it.
  var objectOrStandIn: MetalLB? {
    guard case .unknown(.undecodable(let object)) = self else { return ifPresent }
    var standIn = MetalLB(metadata: object.metadata)
    standIn.status = object.status()
    return standIn
  }
}

extension AddressPool {
  /// Creates a pool without addresses, on which the operator can report that it cannot decode the stored one.
  init(standingInFor object: UndecodableObject) {
    self.init(metadata: object.metadata, spec: Spec(protocol: "", addresses: []))
    status = object.status()
  }
}

extension UndecodableObject {
  fileprivate func status<Status: Decodable>() -> Status? {
    try? encoded.value()["status"]?.decode(Status.self)
  }
}
