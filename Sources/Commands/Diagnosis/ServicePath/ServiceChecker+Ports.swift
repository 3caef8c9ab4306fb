import Announcement
import ClusterModel
import KubernetesAPI

/// Checks whether the Service's ports map to ports of its Pods. The EndpointSlices are authoritative, because proxies
/// never read the Pods.
extension ServiceChecker {
  /// Reports a Service port without a target. Returns nil if every port maps to a Pod port, or if the endpoints cannot
  /// be read.
  func portCheck() -> Finding? {
    guard let slices = service.endpointSlices else { return nil }
    let usable = slices.filter { $0.allEndpoints.contains(where: \.isUsable) }
    let ports = service.ports.enumerated()
    var slicesByPort: [String: Set<Int>] = [:]
    for (index, slice) in usable.enumerated() {
      for port in slice.allPorts { slicesByPort[port.text, default: []].insert(index) }
    }
    guard let (index, port) = ports.first(where: { slicesByPort[$0.element.sliceText] == nil })
    else { return partiallyMissingPortCheck(usable, slicesByPort: slicesByPort) }
    return Finding(
      at: .ports, .failed, .noTargetPort,
      "port \(port.port) has no matching target port: \(portMismatchReason(for: port))",
      advice: [targetPortAdvice(for: port, at: index)],
      headline: "port \(port.port) has no matching target port")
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
        "port \(port.port) reaches only \(matching) of \(all.counted("endpoint")); the others have no \(port.targetPortText)"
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
    guard case .string(let name)? = port.targetPort else {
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
    guard case .string(let name)? = port.targetPort,
      !service.containerPorts.contains(where: { $0.name == name })
    else { return editTargetPortAdvice }
    return likelyTargetPortAdvice(for: port, at: index)
  }

  private var editTargetPortAdvice: Advice {
    .nextStep(
      "set targetPort to a port that the Pods listen on",
      command: commands.edit(service: service.name))
  }

  /// Returns a fix that sets `targetPort` to the most likely container port, or a next step if none stands out.
  private func likelyTargetPortAdvice(for port: Service.Port, at index: Int) -> Advice {
    let candidates = service.containerPorts.filter {
      $0.effectiveProtocol == port.effectiveProtocol
    }
    var value: JSONValue?
    if case .string(let name)? = port.targetPort {
      let similar = name.closestMatches(among: candidates.compactMap(\.name))
      if similar.count == 1 { value = .string(similar[0]) }
    }
    let numbers = Set(candidates.map(\.containerPort))
    if value == nil, let number = numbers.first, numbers.count == 1 {
      value = .integer(Int64(number))
    }
    guard let value else { return editTargetPortAdvice }
    let path = "/spec/ports/\(index)/targetPort"
    return .fix(commands.add(value, at: path, to: "service \(service.name.name)", in: namespace))
  }

  /// Adds a fix to the check of a refused connection if the containers declare ports, but not the target port.
  func addingTargetPortFix(to check: Finding, port: Int) -> Finding {
    let ports = service.ports
    let declared = Set(service.containerPorts.map(\.containerPort)).sorted()
    guard let index = ports.firstIndex(where: { $0.port == port }),
      let target = service.slicePorts.first(where: { $0.text == ports[index].sliceText })?.port,
      !declared.isEmpty, !declared.contains(target)
    else { return check }
    var check = check
    check.message +=
      " (targetPort is \(target), but the containers declare \(declared.map(\.description).formattedList()))"
    check.advice = [likelyTargetPortAdvice(for: ports[index], at: index)]
    return check
  }
}

extension Service.Port {
  fileprivate var targetPortText: String {
    switch targetPort {
    case .int(let number)? where number > 0: "port \(number)"
    case .string(let name)?: "port named \"\(name)\""
    case .int, nil: "port \(port)"
    }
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
