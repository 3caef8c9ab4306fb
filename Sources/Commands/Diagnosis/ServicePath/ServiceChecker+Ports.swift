import Announcement
import ClusterModel
import KubernetesAPI
import MetalLBAPI

/// Checks whether the Service's ports map to ports of its Pods. The EndpointSlices are authoritative, because proxies
/// never read the Pods.
extension ServiceChecker {
  /// The maximum number of ports that get a line of their own.
  private static let portLimit = 4

  /// Reports each Service port without a target. Empty if every port maps to a Pod port, or if the endpoints cannot be
  /// read.
  func portChecks() -> [Finding] {
    guard let slices = service.endpointSlices else { return [] }
    let usable = slices.filter { $0.allEndpoints.contains(where: \.isUsable) }
    let ports = service.ports.enumerated()
    var slicesByPort: [String: Set<Int>] = [:]
    for (index, slice) in usable.enumerated() {
      for port in slice.allPorts { slicesByPort[port.text, default: []].insert(index) }
    }
    let missing = ports.filter { slicesByPort[$0.element.sliceText] == nil }
    guard !missing.isEmpty else {
      return [partiallyMissingPortCheck(usable, slicesByPort: slicesByPort)].compactMap(\.self)
    }
    return missing.prefix(Self.portLimit).map { index, port in
      Finding(
        at: .ports, .failed, .noTargetPort,
        "port \(port.text) has no matching target port: \(portMismatchReason(for: port))",
        advice: [targetPortAdvice(for: port, at: index)], headline: "it has no matching target port"
      )
    }
  }

  /// The ports that no EndpointSlice lists.
  var portsWithoutTarget: [String] {
    let listed = Set(service.slicePorts.map(\.text))
    return service.ports.filter { !listed.contains($0.sliceText) }.map(\.text)
  }

  /// Adds a warning for each port whose target the containers do not declare. Declarations are optional, so a
  /// connection that succeeded or was refused takes precedence.
  func addingUndeclaredPortChecks(to checks: [Finding]) -> [Finding] {
    let probes = probeReport.responses.values.flatMap(\.connectionProbes)
    let open =
      probes.filter { $0.outcome == .open }.map(\.port)
      + probeReport.connectionAttempts.filter(\.isOpen).map(\.port)
    let warnings = service.ports.compactMap { port -> Finding? in
      guard port.effectiveProtocol != .tcp || !open.contains(port.port),
        let mismatch = declarationMismatch(of: port),
        !checks.contains(where: { $0.message.contains(mismatch) })
      else { return nil }
      return Finding(
        at: .ports, .warning, .noTargetPort,
        "port \(port.text) may not reach the Pods: \(mismatch)",
        advice: [protocolAdvice(for: port) ?? editTargetPortAdvice])
    }
    var checks = checks
    let position = checks.firstIndex { $0.step == .advertised } ?? checks.endIndex
    checks.insert(contentsOf: warnings.prefix(Self.portLimit), at: position)
    return checks
  }

  /// Describes a numeric target that the containers do not declare, or returns nil if they declare it or no port at all.
  private func declarationMismatch(of port: Service.Port) -> String? {
    guard let number = port.targetNumber else { return nil }
    let target = "\(number)/\(port.effectiveProtocol)"
    let declared = service.containerPorts.sorted { $0.containerPort < $1.containerPort }
      .groups { "\($0.containerPort)/\($0.effectiveProtocol)" }.map(\.cause)
    guard !declared.isEmpty, !declared.contains(target) else { return nil }
    return "targetPort is \(target), but the containers declare \(declared.formattedList())"
  }

  /// Returns advice if the containers declare the target, or all of their ports, with another protocol.
  private func protocolAdvice(for port: Service.Port) -> Advice? {
    let declared = service.containerPorts
    let sameNumber = declared.first { $0.containerPort == port.targetNumber }
    let usesProtocol = declared.contains { $0.effectiveProtocol == port.effectiveProtocol }
    guard let other = sameNumber ?? (usesProtocol ? nil : declared.first) else { return nil }
    // A Service cannot have the same port and protocol twice.
    let isTaken = service.ports.contains {
      $0.port == port.port && $0.effectiveProtocol == other.effectiveProtocol
    }
    guard !isTaken else { return nil }
    var step =
      "if port \(port.port) is meant for \(other.containerPort)/\(other.effectiveProtocol), set protocol to \(other.effectiveProtocol)"
    if sameNumber == nil { step += " and targetPort to \(other.containerPort)" }
    return .nextStep(step, command: commands.edit(service: service.name))
  }

  /// Reports a named port that is missing from some of the Pods.
  private func partiallyMissingPortCheck(
    _ slices: [EndpointSlice], slicesByPort: [String: Set<Int>]
  ) -> Finding? {
    func count(_ slices: [EndpointSlice]) -> Int {
      Set(slices.flatMap(\.allEndpoints).filter(\.isUsable).flatMap(\.addresses)).count
    }
    let all = count(slices)
    var checked: Set<Set<Int>> = []
    for port in service.ports {
      guard let indices = slicesByPort[port.sliceText], checked.insert(indices).inserted else {
        continue
      }
      let matching = count(indices.map { slices[$0] })
      guard matching < all else { continue }
      return Finding(
        at: .ports, .warning, .noTargetPort,
        "port \(port.text) reaches only \(matching) of \(all.counted("endpoint")); the others have no \(port.targetPortText)"
      )
    }
    return nil
  }

  private func portMismatchReason(for port: Service.Port) -> String {
    func message(_ problem: String, available ports: [String]) -> String {
      guard !ports.isEmpty else { return problem }
      return "\(problem); available ports: \(Set(ports).sorted().formattedList())"
    }
    guard !service.selector.isEmpty else {
      return message(
        "the EndpointSlices do not list port \(port.sliceText)",
        available: service.slicePorts.map(\.text))
    }
    guard let name = port.targetName else {
      return "the EndpointSlices do not list the port"
    }
    let containers = service.containerPorts
    if let sameName = containers.first(where: { $0.name == name }) {
      return
        "container port \"\(name)\" uses \(sameName.effectiveProtocol), but the Service port uses \(port.effectiveProtocol)"
    }
    return message(
      "no container has a port named \"\(name)\"", available: containers.compactMap(\.name))
  }

  private func targetPortAdvice(for port: Service.Port, at index: Int) -> Advice {
    guard !service.selector.isEmpty else {
      let slice = service.endpointSlices?.first?.metadata.name
      return .nextStep(
        "make the port names and protocols in the EndpointSlice match those of the Service",
        command: commands.kubectl(
          slice.map { "edit endpointslice \($0)" } ?? "get endpointslices", in: namespace))
    }
    // Offer a patch only for a named target port that no container declares. A numeric target port does not depend
    // on the container ports. If a container does declare the name, the problem is a protocol mismatch.
    guard let name = port.targetName,
      !service.containerPorts.contains(where: { $0.name == name })
    else { return editTargetPortAdvice }
    return likelyTargetPortAdvice(for: port, at: index)
  }

  private var editTargetPortAdvice: Advice {
    .nextStep(
      "set targetPort to a port that the Pods listen on",
      command: commands.edit(service: service.name))
  }

  /// Returns advice to set `targetPort` to the most likely container port. It is a fix only if nothing suggests that
  /// this port serves another protocol.
  private func likelyTargetPortAdvice(for port: Service.Port, at index: Int) -> Advice {
    let candidates = service.containerPorts.filter {
      $0.effectiveProtocol == port.effectiveProtocol
    }
    let similar = port.targetName?.closestMatches(among: candidates.compactMap(\.name)) ?? []
    let named = candidates.first { $0.name.map { [$0] } == similar }
    let only = Set(candidates.map(\.containerPort)).count == 1 ? candidates.first : nil
    guard let target = named ?? only else { return editTargetPortAdvice }
    let value = named?.name.map(JSONValue.string) ?? .integer(Int64(target.containerPort))
    let isTaken = service.ports.contains {
      $0.effectiveProtocol == port.effectiveProtocol
        && ($0.targetNumber == target.containerPort
          || $0.targetName != nil && $0.targetName == target.name)
    }
    let agreesOnTLS =
      Self.suggestsTLS(port.port, port.name, port.targetName)
      == Self.suggestsTLS(target.containerPort, target.name)
    return .command(
      commands.add(
        value, at: "/spec/ports/\(index)/targetPort", to: "service \(service.name.name)",
        in: namespace),
      fixesProblem: agreesOnTLS && !isTaken,
      otherwise:
        "make the Pods serve port \(port.port), or if their port \(target.containerPort) uses the same protocol, send the traffic there"
    )
  }

  private static func suggestsTLS(_ number: Int, _ names: String?...) -> Bool {
    let words = ["https", "tls", "ssl", "secure"]
    return number % 1000 == 443
      || names.compactMap(\.self).contains { name in words.contains { name.contains($0) } }
  }

  /// Adds a fix to the check of a refused connection if the containers declare ports, but not the target port.
  func addingTargetPortFix(to check: Finding, port: Int) -> Finding {
    let ports = service.ports
    guard let index = ports.firstIndex(where: { $0.port == port && $0.effectiveProtocol == .tcp }),
      let mismatch = declarationMismatch(of: ports[index])
    else { return check }
    var check = check
    check.message += " (\(mismatch))"
    check.advice = [
      protocolAdvice(for: ports[index]) ?? likelyTargetPortAdvice(for: ports[index], at: index)
    ]
    return check
  }
}

extension Service.Port {
  /// The number and protocol, such as `80/UDP`.
  var text: String { "\(port)/\(effectiveProtocol)" }

  /// The number of the target port, or nil if the target is a name.
  fileprivate var targetNumber: Int? {
    switch targetPort {
    case .int(let number)? where number > 0: number
    case .string?: nil
    case .int, nil: port
    }
  }

  fileprivate var targetName: String? {
    if case .string(let name)? = targetPort { name } else { nil }
  }

  fileprivate var targetPortText: String {
    targetName.map { "port named \"\($0)\"" } ?? "port \(targetNumber ?? port)"
  }

  /// The port name and protocol expected in an EndpointSlice, formatted for display.
  fileprivate var sliceText: String {
    EndpointSlice.Port(name: name, port: nil, protocol: self.protocol).text
  }
}

extension EndpointSlice.Port {
  /// The name and protocol, by which proxies match ports, for example `"http" (TCP)`.
  fileprivate var text: String {
    guard let name, !name.isEmpty else { return "<unnamed> (\(effectiveProtocol))" }
    return "\"\(name)\" (\(effectiveProtocol))"
  }
}
