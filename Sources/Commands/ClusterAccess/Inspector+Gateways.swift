import ClusterConfiguration
import ClusterModel
import Diagnosis
package import KubernetesAPI
import KubernetesClient

extension Inspector {
  /// Explains each Service of a Gateway, and checks the addresses that the Gateway requests.
  ///
  /// - Throws: `InspectionError` if there is no such Gateway, or if it has no Service.
  package func explain(gateway name: NamespacedName) async throws -> [Explanation] {
    guard
      let object = try await client.find(
        GatewayChecker.resource, name.name, namespace: name.namespace)
    else {
      throw InspectionError(
        "Gateway \"\(name.name)\" not found in namespace \(name.namespace); for a Service in the namespace \"gateway\", use svc/NAME -n gateway"
      )
    }
    let gateway = GatewayChecker(name, object)
    var services: [Service] = []
    for (namespace, labels) in gateway.serviceSelectors
    where !services.contains(where: gateway.hasAddress) {
      do {
        let labeled = try await client.list(
          Service.self, namespace: namespace, options: ListOptions(labelSelector: labels)
        ).items
        let serving = labeled.filter(gateway.hasAddress)
        if services.isEmpty || !serving.isEmpty { services = serving.isEmpty ? labeled : serving }
      } catch let error as KubernetesError where error.isForbidden && namespace == nil {
        continue
      }
    }
    // Some implementations also create internal Services with the same labels.
    let loadBalancers = services.filter { $0.spec?.type == .loadBalancer }
    guard !services.isEmpty else {
      throw InspectionError(
        "no readable Service is labeled as belonging to Gateway \(name); check the Gateway's status with: \(commands.kubectl("describe gateways.\(GatewayChecker.resource.group) \(name.name)", in: name.namespace))"
      )
    }
    var explanations: [Explanation] = []
    for service in loadBalancers.isEmpty ? services : loadBalancers {
      explanations.append(try await explain(service.namespacedName, gateway: gateway))
    }
    return explanations
  }
}
