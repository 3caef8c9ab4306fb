import Layer2
import NetworkAddresses
import Testing

/// Replies on behalf of a node whose speaker is temporarily down.
@Suite struct AssistanceTests {
  private let start = ContinuousClock.now
  private let four = IPAddress("10.98.0.150") ?? .v4(.unspecified)
  private let six = IPAddress("fd98::1000") ?? .v4(.unspecified)
  private let owner = LinkAddresses(["eth0": mac(0x0e)])

  private func responder() throws -> Layer2Responder {
    var responder = Layer2Responder()
    responder.update(
      ResponderInterface(
        index: 1, name: "eth0", hardwareAddress: mac(0x0d),
        linkLocalAddress: try ipv6("fe80::ff:fe00:d")), now: start)
    responder.assist(four, on: .all, as: owner)
    responder.assist(six, on: .all, as: owner)
    return responder
  }

  private func ask(
    _ responder: inout Layer2Responder, at time: Duration = .zero
  ) throws -> [UInt8] {
    var frame: [UInt8] = []
    ARPPacket(
      operation: .request, senderHardwareAddress: mac(0x64),
      senderProtocolAddress: IPv4Address(rawValue: 0x0a62_0064), targetHardwareAddress: .zero,
      targetProtocolAddress: IPv4Address(rawValue: 0x0a62_0096)
    ).encodeFrame(to: .broadcast, into: &frame)
    var answer: [UInt8] = []
    _ = responder.answer(frame.span.bytes, arrivedOn: 1, now: start + time, into: &answer)
    return answer
  }

  @Test func `An ARP reply has the owner's MAC address and a local Ethernet source`() throws {
    var responder = try responder()
    let answer = try ask(&responder)
    #expect(Array(answer[0..<12]) == mac(0x64).bytes + mac(0x0d).bytes)
    let packet = try ARPPacket(
      decoding: answer.span.bytes.extracting(EthernetHeader.length..<answer.count))
    #expect(packet.senderHardwareAddress == mac(0x0e))
    #expect(packet.operation == .reply)
    #expect(responder.assists(four) && !responder.answers(four))
  }

  @Test func `A neighbor advertisement also has the owner's MAC address`() throws {
    var responder = try responder()
    let target = try ipv6("fd98::1000")
    var frame: [UInt8] = []
    EthernetHeader(
      destination: target.solicitedNodeGroup.multicastHardwareAddress, source: mac(0x64),
      etherType: EthernetHeader.ipv6
    ).encode(into: &frame)
    NeighborSolicitation(
      source: try ipv6("fd98::100"), destination: target.solicitedNodeGroup, target: target,
      sourceLinkLayerAddress: mac(0x64)
    ).encode(into: &frame)
    var answer: [UInt8] = []
    let outcome = responder.answer(frame.span.bytes, arrivedOn: 1, now: start, into: &answer)
    #expect(outcome == .answered(six))
    #expect(Array(answer[6..<12]) == mac(0x0d).bytes)
    let advertisement = try NeighborAdvertisement(
      decoding: answer.span.bytes.extracting(EthernetHeader.length..<answer.count))
    #expect(advertisement.targetLinkLayerAddress == mac(0x0e))
  }

  @Test func `No gratuitous frames are sent until this node takes over`() throws {
    var responder = try responder()
    #expect(responder.takeRounds(now: start + .seconds(5)).isEmpty)
    responder.announce(four, on: .all, now: start + .seconds(6))
    #expect(!responder.takeRounds(now: start + .seconds(6)).isEmpty)
    #expect(Array(try ask(&responder, at: .seconds(6))[22..<28]) == mac(0x0d).bytes)
  }

  @Test func `The owner's gratuitous request gets no reply`() throws {
    var responder = try responder()
    var frame: [UInt8] = []
    ARPPacket.gratuitous(.request, for: IPv4Address(rawValue: 0x0a62_0096), from: mac(0x1e))
      .encodeFrame(to: .broadcast, into: &frame)
    var answer: [UInt8] = []
    _ = responder.answer(frame.span.bytes, arrivedOn: 1, now: start, into: &answer)
    #expect(answer.isEmpty)
    #expect(!(try ask(&responder)).isEmpty)
  }

  @Test func `Assistance stops at the deadline after the owner returns`() throws {
    var responder = try responder()
    responder.endAssistance(four, until: start + .seconds(3))
    #expect(!(try ask(&responder, at: .seconds(2))).isEmpty)
    _ = responder.takeProbes(now: start + .seconds(3))
    #expect(try ask(&responder, at: .seconds(3)).isEmpty)
  }

  @Test func `The owner's frames stop assistance only after gossip reports its return`() throws {
    var responder = try responder()
    responder.setPeers(Peers(hardwareAddresses: [mac(0x0e): "node3"]))
    var frame: [UInt8] = []
    ARPPacket.gratuitous(.reply, for: IPv4Address(rawValue: 0x0a62_0096), from: mac(0x0e))
      .encodeFrame(to: .broadcast, into: &frame)
    var answer: [UInt8] = []
    _ = responder.answer(frame.span.bytes, arrivedOn: 1, now: start, into: &answer)
    #expect(responder.assists(four))
    // The owner's MAC address may have changed, so its first frame is sufficient.
    responder.endAssistance(four, until: start + .seconds(3))
    #expect(!responder.assists(four))

    responder.assist(four, on: .all, as: owner)
    responder.endAssistance(four, until: start + .seconds(3))
    #expect(responder.assists(four))
    _ = responder.answer(frame.span.bytes, arrivedOn: 1, now: start, into: &answer)
    #expect(!responder.assists(four))
  }
}
