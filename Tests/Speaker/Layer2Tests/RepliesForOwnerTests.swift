import NetworkAddresses
import Testing

@testable import Layer2

/// Tests replying on behalf of a node whose speaker is temporarily down.
@Suite struct RepliesForOwnerTests {
  private let start = ContinuousClock.now
  private let ipv4Address = IPAddress("10.98.0.150") ?? .v4(.unspecified)
  private let ipv6Address = IPAddress("fd98::1000") ?? .v4(.unspecified)
  private let owner = ["eth0": mac(0x0e)]

  private func responder() throws -> Layer2Responder {
    var responder = Layer2Responder()
    responder.update(
      ResponderInterface(
        index: 1, name: "eth0", macAddress: mac(0x0d),
        linkLocalAddress: try ipv6("fe80::ff:fe00:d")), now: start)
    responder.respond(for: ipv4Address, on: .all, onBehalfOf: owner)
    responder.respond(for: ipv6Address, on: .all, onBehalfOf: owner)
    return responder
  }

  private func sendRequest(
    _ responder: inout Layer2Responder, at time: Duration = .zero
  ) throws -> [UInt8] {
    var frame: [UInt8] = []
    ARPPacket(
      operation: .request, senderHardwareAddress: mac(0x64),
      senderProtocolAddress: IPv4Address(rawValue: 0x0a62_0064), targetHardwareAddress: .zero,
      targetProtocolAddress: IPv4Address(rawValue: 0x0a62_0096)
    ).encodeFrame(to: .broadcast, into: &frame)
    var reply: [UInt8] = []
    _ = responder.handleFrame(frame.span.bytes, receivedOn: 1, now: start + time, into: &reply)
    return reply
  }

  @Test func `An ARP reply has the owner's MAC address and a local Ethernet source`() throws {
    var responder = try responder()
    let reply = try sendRequest(&responder)
    #expect(Array(reply[0..<12]) == mac(0x64).bytes + mac(0x0d).bytes)
    let packet = try ARPPacket(
      decoding: reply.span.bytes.extracting(EthernetHeader.length..<reply.count))
    #expect(packet.senderHardwareAddress == mac(0x0e))
    #expect(packet.operation == .reply)
    #expect(responder.isRespondingForOwner(of: ipv4Address) && !responder.owns(ipv4Address))
  }

  @Test func `A neighbor advertisement also has the owner's MAC address`() throws {
    var responder = try responder()
    let target = try ipv6("fd98::1000")
    var frame: [UInt8] = []
    EthernetHeader(
      destination: target.solicitedNodeGroup.multicastMACAddress, source: mac(0x64),
      etherType: EthernetHeader.ipv6
    ).encode(into: &frame)
    NeighborSolicitation(
      source: try ipv6("fd98::100"), destination: target.solicitedNodeGroup, target: target,
      sourceLinkLayerAddress: mac(0x64)
    ).encode(into: &frame)
    var reply: [UInt8] = []
    let outcome = responder.handleFrame(frame.span.bytes, receivedOn: 1, now: start, into: &reply)
    #expect(outcome == .replied(ipv6Address))
    #expect(Array(reply[6..<12]) == mac(0x0d).bytes)
    let advertisement = try NeighborAdvertisement(
      decoding: reply.span.bytes.extracting(EthernetHeader.length..<reply.count))
    #expect(advertisement.targetLinkLayerAddress == mac(0x0e))
    #expect(advertisement.source.isLinkLocal)
  }

  @Test func `No gratuitous frames are sent until this node takes over`() throws {
    var responder = try responder()
    #expect(responder.takeDueRounds(now: start + .seconds(5)).isEmpty)
    responder.announce(ipv4Address, on: .all, now: start + .seconds(6))
    #expect(!responder.takeDueRounds(now: start + .seconds(6)).isEmpty)
    #expect(Array(try sendRequest(&responder, at: .seconds(6))[22..<28]) == mac(0x0d).bytes)
  }

  @Test func `The owner's gratuitous request gets no reply`() throws {
    var responder = try responder()
    var frame: [UInt8] = []
    ARPPacket.gratuitous(.request, for: IPv4Address(rawValue: 0x0a62_0096), from: mac(0x1e))
      .encodeFrame(to: .broadcast, into: &frame)
    var reply: [UInt8] = []
    _ = responder.handleFrame(frame.span.bytes, receivedOn: 1, now: start, into: &reply)
    #expect(reply.isEmpty)
    #expect(!(try sendRequest(&responder)).isEmpty)
  }

  @Test func `Replies on the owner's behalf stop at the deadline after it returns`() throws {
    var responder = try responder()
    responder.stopRespondingForOwner(of: ipv4Address, deadline: start + .seconds(3))
    #expect(!(try sendRequest(&responder, at: .seconds(2))).isEmpty)
    _ = responder.takeDueProbes(now: start + .seconds(3))
    #expect(try sendRequest(&responder, at: .seconds(3)).isEmpty)
  }

  @Test func `The owner's frames stop the replies only once gossip reports its return`() throws {
    var responder = try responder()
    responder.setPeers(Layer2Peers(macAddresses: [mac(0x0e): "node3"]))
    var frame: [UInt8] = []
    ARPPacket.gratuitous(.reply, for: IPv4Address(rawValue: 0x0a62_0096), from: mac(0x0e))
      .encodeFrame(to: .broadcast, into: &frame)
    var reply: [UInt8] = []
    _ = responder.handleFrame(frame.span.bytes, receivedOn: 1, now: start, into: &reply)
    #expect(responder.isRespondingForOwner(of: ipv4Address))
    // The owner's MAC address may have changed, so its first frame is sufficient.
    responder.stopRespondingForOwner(of: ipv4Address, deadline: start + .seconds(3))
    #expect(!responder.isRespondingForOwner(of: ipv4Address))

    responder.respond(for: ipv4Address, on: .all, onBehalfOf: owner)
    responder.stopRespondingForOwner(of: ipv4Address, deadline: start + .seconds(3))
    #expect(responder.isRespondingForOwner(of: ipv4Address))
    _ = responder.handleFrame(frame.span.bytes, receivedOn: 1, now: start, into: &reply)
    #expect(!responder.isRespondingForOwner(of: ipv4Address))
  }
}
