import KubernetesAPI
import MetalLBAPI
import OperatorRendering

extension ReferenceChecker {
  private static let httpsAdvice =
    "scrape with HTTPS and a bearer token, and skip certificate verification"

  // MARK: Scrape annotations

  /// The scrape jobs that use these annotations are not API objects, so the annotations count as used unless the MetalLB
  /// resource turns them off.
  var scrapeAnnotationProblems: [BrokenReference] {
    replacements.flatMap { old, new -> [BrokenReference] in
      let scrape = new.template.metadata.annotations[ScrapeAnnotation.scrape]
      guard old.requestsScrapes, scrape != "false", let port = new.metricsPorts.first?.containerPort
      else { return [] }
      let field = "spec.\(new.component)Config.annotations"
      var problems: [String] = []
      if scrape == nil, !usesChart {
        problems.append("would lose the Pod annotation \(ScrapeAnnotation.scrape) (set \(field))")
      } else if let number = new.annotatedPortNumber, new.port(.integer(number)) == nil {
        problems.append(
          "would not listen on port \(number) (set \(ScrapeAnnotation.port) to \(port) in \(field))"
        )
      }
      if old.requestsHTTPScrapes {
        problems.append(
          "is annotated for scraping over HTTP, but would serve HTTPS on port \(port) (\(Self.httpsAdvice))"
        )
      }
      return problems.map {
        BrokenReference(object: "\(old.kind) \(old.metadata.namespacedName)", problem: $0)
      }
    }
  }

  func scrapeProblems(ofService service: RenderedObject) -> [String] {
    guard service.metadata.annotations[ScrapeAnnotation.scrape] == "true" else { return [] }
    let ports = before.workloads.filter { service.selector?.matches($0.labels) == true }
      .flatMap { workload in
        service.spec.elements("ports").compactMap { workload.port($0["targetPort"]) }
      }
    guard ports.contains(where: \.servesHTTPMetrics) else { return [] }
    return ["is annotated for scraping over HTTP (\(Self.httpsAdvice))"]
  }

  /// Adds the scrape annotations that the Pods would lose to a MetalLB spec, with the new port and scheme.
  func keepScrapeAnnotations(in spec: inout MetalLB.Spec) {
    for (old, new) in replacements where old.requestsScrapes && !usesChart {
      guard new.template.metadata.annotations[ScrapeAnnotation.scrape] == nil else { continue }
      var annotations = old.template.metadata.annotations.filter {
        $0.key.hasPrefix("prometheus.io/")
      }
      annotations[ScrapeAnnotation.port] = new.metricsPorts.first.map { "\($0.containerPort)" }
      annotations[ScrapeAnnotation.scheme] = "https"
      let field: WritableKeyPath<MetalLB.Spec, MetalLB.ComponentConfig?> =
        new.component == ComponentName.speaker ? \.speakerConfig : \.controllerConfig
      var configuration = spec[keyPath: field] ?? MetalLB.ComponentConfig()
      configuration.annotations = annotations.merging(configuration.annotations ?? [:]) { $1 }
      spec[keyPath: field] = configuration
    }
  }

  // MARK: Monitors

  var lostMonitorProblems: [BrokenReference] {
    lostMonitors.map {
      BrokenReference(
        object: $0.description,
        problem:
          "is not enabled in the new manifest (set DEPLOY_\($0.resource.plural.uppercased())=true in the new operator's environment)"
      )
    }
  }

  func problems(ofMonitor monitor: RenderedObject) -> [String] {
    func acceptsCertificate(_ endpoint: JSONValue) -> Bool {
      platform == .openshift || endpoint[path: ["tlsConfig", "insecureSkipVerify"]] == true
    }
    // The user may already have added an endpoint for the new Pods.
    let secureTargets = monitor.scrapeEndpoints.filter { $0.usesHTTPS && acceptsCertificate($0) }
      .flatMap {
        after.targets(of: monitor, endpoint: $0)
      }
    var problems: [String] = []
    for endpoint in monitor.scrapeEndpoints {
      let remaining = after.targets(of: monitor, endpoint: endpoint).map(\.component)
      for target in before.targets(of: monitor, endpoint: endpoint) {
        let worksNow = endpoint.usesHTTPS == target.port.servesHTTPSMetrics
        let wouldWork = secureTargets.contains { $0.component == target.component }
        guard worksNow, !wouldWork, let new = after[target.component] else { continue }
        if !endpoint.usesHTTPS {
          problems.append("scrapes over HTTP (\(Self.httpsAdvice))")
        } else if !acceptsCertificate(endpoint) {
          problems.append(
            "verifies certificates that would be self-signed (set tlsConfig.insecureSkipVerify)")
        }
        guard !remaining.contains(target.component) else { continue }
        if monitor.resource == Monitors.serviceMonitor {
          problems.append(serviceProblem(of: target, new: new))
          continue
        }
        problems += selectorProblems(monitor.selector)
        if let port = endpoint.podPort, new.port(port) == nil {
          problems.append(new.missingPortProblem(target.port))
        }
      }
    }
    return problems
  }

  private func serviceProblem(of target: ScrapeTarget, new: SelectableWorkload) -> String {
    let name = target.labels["service"] ?? ""
    let successor = after.services.first {
      $0.metadata.labels[Inventory.label] != nil && $0.selector?.matches(new.labels) == true
    }
    let advice =
      if userObjects.contains(where: { $0.resource == Service.resource && $0.name.name == name }) {
        "update that Service"
      } else if let successor {
        "select name=\(successor.name.name) and the port metricshttps"
      } else {
        "enable the operator's monitors"
      }
    return "would no longer reach the \(new.component) Pods through the Service \(name) (\(advice))"
  }

  // MARK: Rules

  /// The known labels of a group of series about one component.
  struct SeriesLabels {
    var component: String
    var before: [[String: String]]
    var after: [[String: String]]
  }

  /// The labels of each component's own metrics, and of the metrics that kube-state-metrics and the kubelets export
  /// about its workload.
  var seriesLabels: [SeriesLabels] {
    func workloadLabels(_ workload: SelectableWorkload) -> [String: String] {
      [
        "namespace": before.namespace, "pod": workload.examplePodName,
        workload.kind.lowercased(): workload.metadata.name,
      ]
    }
    func targetLabels(_ component: String, in objects: SelectableObjects) -> [[String: String]] {
      objects.monitors.flatMap { objects.targets(of: $0) }.filter { $0.component == component }
        .map { $0.labels.merging(["namespace": objects.namespace]) { own, _ in own } }
    }
    return replacements.flatMap { old, new in
      [
        SeriesLabels(
          component: new.component, before: [workloadLabels(old)], after: [workloadLabels(new)]),
        SeriesLabels(
          component: new.component, before: targetLabels(old.component, in: before),
          after: targetLabels(new.component, in: after)),
      ]
    }
  }

  func problems(ofRules object: RenderedObject, series: [SeriesLabels]) -> [String] {
    var problems: [String] = []
    for rule in object.spec.elements("groups").flatMap({ $0.elements("rules") }) {
      let name = (rule["alert"] ?? rule["record"])?.stringValue ?? ""
      for matchers in LabelMatcher.selectors(in: rule["expr"]?.stringValue ?? "") {
        for group in series {
          let matching = group.before.filter { labels in matchers.allSatisfy { $0.admits(labels) } }
          for matcher in matchers where !matcher.isNegated {
            let matchesNow = matching.contains { $0[matcher.label] != nil }
            let remaining = group.after.filter { $0[matcher.label] != nil }
            // If no target remains, its monitor is reported instead.
            guard matchesNow, let value = remaining.first?[matcher.label],
              !remaining.contains(where: matcher.admits)
            else { continue }
            let example = matcher.label == "pod" ? "a name such as \(value)" : value
            problems.append(
              "has \(matcher.text) in \(name), which would no longer match the \(group.component) (also match \(example))"
            )
          }
        }
      }
    }
    return problems
  }
}

private enum ScrapeAnnotation {
  static let scrape = "prometheus.io/scrape"
  static let port = "prometheus.io/port"
  static let scheme = "prometheus.io/scheme"
}

extension SelectableWorkload {
  fileprivate var requestsScrapes: Bool {
    [ComponentName.controller, ComponentName.speaker].contains(component)
      && template.metadata.annotations[ScrapeAnnotation.scrape] == "true"
  }

  fileprivate var annotatedPortNumber: Int64? {
    template.metadata.annotations[ScrapeAnnotation.port].flatMap { Int64($0) }
  }

  fileprivate var requestsHTTPScrapes: Bool {
    guard let annotatedPortNumber else { return ports.contains(where: \.servesHTTPMetrics) }
    return port(.integer(annotatedPortNumber))?.servesHTTPMetrics == true
  }
}

extension JSONValue {
  /// Whether a monitor's endpoint uses HTTPS.
  fileprivate var usesHTTPS: Bool { self["scheme"]?.stringValue?.lowercased() == "https" }
}
