import Announcement
import KubernetesAPI
import Layer2
import Layer2Transport
import MetalLBAPI
import NetworkAddresses
import Timekeeping

/// Responds to queries about this node's links.
extension Layer2Advertiser {
  func answer(
    _ question: SpeakerQuestion, about subject: QuestionSubject?, in view: SpeakerView,
    into answer: inout SpeakerAnswer
  ) async {
    if question.wants(.state) { answer.state = state(of: subject, in: view) }
    if question.wants(.moves) {
      answer.moves = moves.recollection(of: subject?.service.facts.key)
    }
    if question.wants(.frames), let subject {
      let (now, wall) = (time.now, time.wall)
      answer.frames = announcer.recordedFrames(about: subject.service.addresses).map { frame in
        SpeakerAnswer.Frame(
          at: wall.advanced(by: frame.time - now), interface: frame.interface, bytes: frame.bytes)
      }
    }
    let (asks, connects) = (question.wants(.answer), question.wants(.connection))
    guard let subject, asks || connects else { return }
    let testimony = await announcer.inquire(
      LinkQuestion(
        addresses: subject.service.addresses, ports: connects ? subject.ports : [],
        interfaces: subject.service.layer2Interfaces))
    if asks { answer.answer = neighbors(subject.service.addresses, testimony) }
    if connects { answer.connection = testimony.connections.map { SpeakerAnswer.Connection($0) } }
  }

  private func state(of subject: QuestionSubject?, in view: SpeakerView) -> SpeakerAnswer.State {
    let networks = announcer.kernelAddresses.networks
    let selection = subject?.service.layer2Interfaces ?? .all
    let families = subject.map { Set($0.service.addresses.map(\.family)) }
    let links = announcer.interfaces.compactMap(\.responderInterface).filter { link in
      link.hasCarrier && link.isSelected(by: selection)
        && families.map { !$0.isDisjoint(with: link.families) } ?? true
    }.map { link in
      SpeakerAnswer.Link(
        name: link.name, hardwareAddress: "\(link.hardwareAddress)",
        networks: networks[link.name, default: []].map(\.description))
    }
    let outcome = subject.flatMap { serviceAnnouncer.outcome(of: $0.service.facts.key) }
    // A node that is partitioned or whose speaker is away keeps its addresses, but gossip does not reach it.
    let members = view.cluster.members.subtracting(view.cluster.away.keys)
      .subtracting(view.cluster.partitioned)
    var state = SpeakerAnswer.State(
      outcome: outcome?.word, reason: outcome?.reason?.word, links: links,
      members: members.count)
    state.explanation = outcome?.reason?.sentence
    let unseen = Set(view.cluster.nodes.keys).subtracting(members).sorted()
    state.unseen = unseen.isEmpty ? nil : Array(unseen.prefix(50))
    if let subject {
      let sent = announcer.sentFrames(about: subject.service.addresses)
      (state.gratuitousSent, state.requestsAnswered) = (sent.gratuitous, sent.answers)
    }
    return state
  }

  /// Returns the hosts that replied. A link that was probed without a reply gets an entry with no host.
  private func neighbors(
    _ addresses: [IPAddress], _ testimony: LinkTestimony
  ) -> [SpeakerAnswer.Neighbor] {
    let asked = announcer.interfaces.compactMap(\.responderInterface)
      .filter { testimony.interfaces.contains($0.name) }
    return addresses.flatMap { address in
      asked.filter { $0.answers(address.family) }.flatMap { link in
        let replies = testimony.replies
          .filter { $0.address == address && $0.interface == link.name }
          .map { SpeakerAnswer.Neighbor($0) }
        return replies.isEmpty
          ? [SpeakerAnswer.Neighbor(address: "\(address)", interface: link.name)] : replies
      }
    }
  }
}

extension SpeakerAnswer.Neighbor {
  fileprivate init(_ reply: LinkTestimony.Reply) {
    self.init(
      address: "\(reply.address)", interface: reply.interface, from: "\(reply.hardwareAddress)",
      node: reply.peer, microseconds: reply.delay.microseconds)
  }
}

extension SpeakerAnswer.Connection {
  fileprivate init(_ connection: LinkInquiry.Connection) {
    let (outcome, delay): (Outcome, Duration?) =
      switch connection.outcome {
      case .open(let delay): (.open, delay)
      case .refused(let delay): (.refused, delay)
      case .silent: (.silent, nil)
      }
    self.init(
      address: "\(connection.address)", port: Int(connection.port), outcome: outcome,
      microseconds: delay?.microseconds)
  }
}

extension Duration {
  fileprivate var microseconds: Int64 { Int64(self / .microseconds(1)) }
}

extension Layer2Ownership.Outcome {
  fileprivate var word: SpeakerAnswer.State.Outcome {
    switch self {
    case .announced: .announced
    case .withheld: .withheld
    case .interfacesMissing: .interfacesMissing
    case .yielded: .yielded
    }
  }
}
