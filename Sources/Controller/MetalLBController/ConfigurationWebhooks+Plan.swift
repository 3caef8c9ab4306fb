import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import ServiceAssignment
import WebhookServer

extension ConfigurationWebhooks {
  /// The maximum number of Services that get a warning of their own.
  private static let maximumWarnings = 5

  /// Returns a handler that allows every change and warns about likely mistakes and the effects on Services.
  func advisoryHandler<R: KubernetesResource>(_ list: ObjectList<R>) -> WebhookHandler {
    .admission { request in await warn(request, list) }
  }

  private func warn<R: KubernetesResource>(
    _ request: AdmissionRequest, _ list: ObjectList<R>
  ) async -> AdmissionResponse {
    guard request.namespace == options.namespace else { return .allowed() }
    do {
      let new = try request.object?.decode(R.self)
      let before = try await reader.sources(beforeChangeTo: R.resource)
      var after = before
      after.remove(request.storedName, from: list)
      if let new { after[keyPath: list].append(new) }
      let isNew = request.operation == .create
      let disruptions = isNew ? [] : await disruptionWarnings(from: before, to: after)
      guard let new else { return .allowed(warnings: disruptions) }
      let admission = ConfigurationAdmission(
        before: before, after: after, object: ConfigurationObject(new), isNew: isNew)
      return .allowed(warnings: disruptions + admission.warnings)
    } catch {
      // This webhook is only advisory. The validating webhook reports errors in the object.
      return .allowed()
    }
  }

  /// Returns one warning for each Service whose address would be disrupted by an update. As in upstream, the update is
  /// still allowed. Returns no warnings if the Services cannot be read in time.
  func disruptionWarnings(
    from before: ConfigurationSources, to after: ConfigurationSources
  ) async -> [String] {
    guard let tenants = await reader.tenants() else { return [] }
    var before = before
    var after = after
    before.namespaces = tenants.namespaces
    after.namespaces = tenants.namespaces
    // Pass the old and then the new configuration through the same assembler, as the running controller would.
    var assembler = ConfigurationAssembler()
    let old = assembler.assemble(before)
    let new = assembler.assemble(after)
    guard old.configuration != new.configuration,
      AssignmentPlan.mayDisrupt(tenants.services, before: old, after: new)
    else { return [] }
    let plan = AssignmentPlan(
      services: tenants.services, before: old, after: new,
      loadBalancerClass: tenants.loadBalancerClass,
      areSpeakersDisabled: before.areSpeakersDisabled)
    return plan.warnings(limit: Self.maximumWarnings)
  }
}
