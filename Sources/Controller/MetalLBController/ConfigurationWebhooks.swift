import ClusterConfiguration
import ConfigurationWatch
import ControllerRuntime
import ErrorText
import KubernetesAPI
package import KubernetesClient
import LegacyConfiguration
package import Logging
import MetalLBAPI
package import ServiceLifecycle
package import WebhookServer

/// Validates MetalLB configuration resources before they are stored, and converts BGPPeers between API versions.
///
/// Each request is checked against the whole configuration. Two concurrent conflicting requests may both be admitted.
/// `ConfigurationAssembler` then resolves the conflict in favor of the higher-ranked object.
package struct ConfigurationWebhooks: Sendable {
  /// Stays within the API server's webhook timeout of ten seconds.
  static let requestTimeout = Duration.seconds(5)

  private let client: APIClient
  let options: ControllerOptions
  let reader: AdmissionReader

  /// - Parameter uncachedReadTimeout: The timeout for reading an uncached resource type. The API server waits
  ///   three seconds for most creations.
  package init(
    client: APIClient, options: ControllerOptions, uncachedReadTimeout: Duration = .seconds(2),
    logger: Logger = Logger(label: "webhooks")
  ) {
    self.client = client.withTimeout(Self.requestTimeout)
    self.options = options
    reader = AdmissionReader(
      client: client, options: options, timeout: uncachedReadTimeout, logger: logger)
  }

  /// The informers to run alongside the handlers. Until they have synced, the handlers send more requests.
  package var informers: [any ServiceLifecycle.Service] { reader.allInformers }

  /// The handlers, keyed by URL path.
  package var handlers: [String: WebhookHandler] {
    [
      ValidatingWebhookDescriptor.ipAddressPool.path: validatingHandler(for: \.ipAddressPools),
      ValidatingWebhookDescriptor.l2Advertisement.path: validatingHandler(for: \.l2Advertisements),
      ValidatingWebhookDescriptor.bgpAdvertisement.path: validatingHandler(
        for: \.bgpAdvertisements),
      ValidatingWebhookDescriptor.community.path: validatingHandler(for: \.communities),
      ValidatingWebhookDescriptor.bfdProfile.path: validatingHandler(for: \.bfdProfiles),
      ValidatingWebhookDescriptor.bgpPeer.path: validatingHandler(for: \.knownPeers),
      ValidatingWebhookDescriptor.configMap.path: .admission { await validateConfigMap($0) },
      ValidatingWebhookDescriptor.ipAddressPoolPlan.path: advisoryHandler(\.ipAddressPools),
      ValidatingWebhookDescriptor.l2AdvertisementPlan.path: advisoryHandler(\.l2Advertisements),
      ValidatingWebhookDescriptor.bgpAdvertisementPlan.path: advisoryHandler(\.bgpAdvertisements),
      ValidatingWebhookDescriptor.addressPoolPlan.path: advisoryHandler(\.addressPools),
      WebhookServerNames.conversionPath: .conversion { object, version in
        try BGPPeerConversion.convert(object, to: version)
      },
    ]
  }

  /// A key path to the objects of one kind in `ConfigurationSources`.
  typealias ObjectList<R> = any WritableKeyPath<ConfigurationSources, [R]> & Sendable

  private func validatingHandler<R: KubernetesResource>(for list: ObjectList<R>) -> WebhookHandler {
    .admission { request in
      guard request.operation != .delete else { return await validateDeletion(request, list) }
      return await request.validated(R.self) { object in await validate(object, request, list) }
    }
  }

  private func validate<R: KubernetesResource>(
    _ object: R, _ request: AdmissionRequest, _ list: ObjectList<R>
  ) async -> AdmissionResponse {
    guard object.metadata.namespace == options.namespace else {
      // An existing object may predate the namespace restriction. MetalLB ignores it, so it needs no validation.
      guard request.operation == .create else { return .allowed() }
      return .denied("resource must be created in \(options.namespace) namespace")
    }
    var object = object
    if object.metadata.name.isEmpty {
      object.metadata.name = (object.metadata.generateName ?? "") + "…"
    }
    do {
      let before = try await reader.sources(beforeChangeTo: R.resource)
      var after = before
      after.upsert(object, in: list)
      let admission = ConfigurationAdmission(
        before: before, after: after, object: ConfigurationObject(object),
        isNew: request.operation == .create)
      if let denial = admission.denial { return .denied(denial, warnings: admission.warnings) }
      if !after.poolsEnablingLocalSharing(since: before).isEmpty,
        let denial = try await client.speakerIdentities(in: options.namespace).localSharingDenial
      {
        return .denied(denial, warnings: admission.warnings)
      }
      guard request.operation == .update else { return .allowed(warnings: admission.warnings) }
      let disruptions = await disruptionWarnings(from: before, to: after)
      return .allowed(warnings: disruptions + admission.warnings)
    } catch {
      return .failed(
        "cannot read the existing configuration to validate this resource: \(error.plainText)")
    }
  }

  /// Denies deleting a BFDProfile or a Community that is in use, because its users would become invalid.
  private func validateDeletion<R: KubernetesResource>(
    _ request: AdmissionRequest, _ list: ObjectList<R>
  ) async -> AdmissionResponse {
    guard request.namespace == options.namespace else { return .allowed() }
    let before: ConfigurationSources
    do {
      before = try await reader.sources(beforeChangeTo: R.resource)
    } catch {
      // During an uninstall, the webhook server's RBAC permissions or the other CRDs may already be gone.
      return .allowed(
        warnings: ["cannot check whether this \(request.kind) is in use: \(error.plainText)"])
    }
    var after = before
    after.remove(request.storedName, from: list)
    guard let denial = ConfigurationAdmission.deletionDenials(before: before, after: after).first
    else { return .allowed() }
    // The namespace controller deletes the kinds in any order.
    let namespaces = try? await client.listSeparately(
      Namespace.self, namespace: nil,
      options: ListOptions(fieldSelector: "metadata.name=\(options.namespace)"))
    let isTerminating = namespaces?.objects.first?.metadata.deletionTimestamp != nil
    return isTerminating ? .allowed() : .denied(denial)
  }
}

extension AdmissionRequest {
  /// The name of the existing object. Deleting a collection sends one request for each object, without a name.
  var storedName: NamespacedName {
    NamespacedName(
      namespace: namespace, name: oldObject?[path: ["metadata", "name"]]?.stringValue ?? name)
  }
}
