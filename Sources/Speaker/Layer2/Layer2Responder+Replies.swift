import CompactCollections
import NetworkAddresses

/// Handles received frames.
extension Layer2Responder {
  /// Handles a received frame and appends the reply, if any. Peers' MAC addresses are learned from every frame.
  package mutating func handleFrame(
    _ frame: RawSpan, receivedOn index: Int32, now: ContinuousClock.Instant,
    into bytes: inout [UInt8]
  ) -> Outcome {
    guard let interface = interfaces[index] else { return .ignored(.unusedInterface) }
    guard let header = EthernetHeader(decoding: frame) else { return .ignored(.truncated) }
    guard !isLocal(header.source, interface) else { return .ignored(.ownFrame) }
    let payload = frame.extracting(EthernetHeader.length..<frame.byteCount)
    switch header.etherType {
    case EthernetHeader.arp:
      return handleARP(payload, header, on: interface, now: now, into: &bytes)
    case EthernetHeader.ipv6:
      return handleNeighborDiscovery(payload, header, on: interface, now: now, into: &bytes)
    default:
      return .ignored(.otherEtherType)
    }
  }

  private func isLocal(_ address: MACAddress, _ interface: ResponderInterface) -> Bool {
    address == interface.macAddress || localMACAddresses.contains(address)
  }

  // MARK: ARP

  /// Handles an ARP packet. Probes from 0.0.0.0 (RFC 5227 §2.1) and requests from conflicting hosts also get a reply.
  private mutating func handleARP(
    _ payload: RawSpan, _ header: EthernetHeader, on interface: ResponderInterface,
    now: ContinuousClock.Instant, into bytes: inout [UInt8]
  ) -> Outcome {
    guard interface.supportsARP else { return .ignored(.unusedInterface) }
    guard header.destination == .broadcast || header.destination == interface.macAddress
    else { return .ignored(.otherDestination) }
    let packet: ARPPacket
    do throws(ARPPacket.DecodingError) {
      packet = try ARPPacket(decoding: payload)
    } catch {
      return .ignored(FrameIgnoreReason(error))
    }
    let requester = packet.senderHardwareAddress
    guard !isLocal(requester, interface) else { return .ignored(.ownFrame) }
    guard requester != .zero, !requester.isMulticast else { return .ignored(.invalidSender) }
    handleClaim(
      by: requester, to: .v4(packet.senderProtocolAddress), on: interface, now: now)
    guard packet.operation == .request else { return .ignored(.notRequest) }
    let address = IPAddress.v4(packet.targetProtocolAddress)
    // The owner is back and is announcing the address with a gratuitous request. A reply could contain the owner's
    // previous MAC address.
    if packet.senderProtocolAddress == packet.targetProtocolAddress,
      isRespondingForOwner(of: address)
    {
      return .ignored(.notAnnounced)
    }
    let owner: MACAddress
    do throws(FrameIgnoreReason) {
      owner = try self.replyMACAddress(for: address, to: requester, on: interface, now: now)
    } catch {
      return .ignored(error)
    }
    packet.reply(from: owner)
      .encodeFrame(from: interface.macAddress, to: requester, into: &bytes)
    return .replied(address)
  }

  // MARK: Neighbor discovery

  private mutating func handleNeighborDiscovery(
    _ payload: RawSpan, _ header: EthernetHeader, on interface: ResponderInterface,
    now: ContinuousClock.Instant, into bytes: inout [UInt8]
  ) -> Outcome {
    guard let linkLocalAddress = interface.linkLocalAddress else {
      return .ignored(.unusedInterface)
    }
    guard header.destination.isMulticast || header.destination == interface.macAddress else {
      return .ignored(.otherDestination)
    }
    // The ICMPv6 type follows the 40-byte IPv6 header.
    guard payload.byte(at: 40) != NeighborDiscovery.Kind.advertisement.rawValue else {
      return handleAdvertisement(payload, header, on: interface, now: now)
    }
    let solicitation: NeighborSolicitation
    do throws(NeighborDiscoveryError) {
      solicitation = try NeighborSolicitation(decoding: payload)
    } catch {
      return .ignored(FrameIgnoreReason(error))
    }
    if let sender = solicitation.sourceLinkLayerAddress {
      guard !isLocal(sender, interface) else { return .ignored(.ownFrame) }
      handleClaim(by: sender, to: .v6(solicitation.source), on: interface, now: now)
    }
    let address = IPAddress.v6(solicitation.target)
    // A unicast solicitation may omit the source link-layer address option (RFC 4861 §4.3), in which case the frame's
    // source is used. Duplicate address detection also omits it, and gets a multicast reply (RFC 4862 §5.4.3).
    let isDuplicateAddressDetection = solicitation.source == .unspecified
    let isUnicast = !solicitation.destination.isMulticast
    guard
      let requester = solicitation.sourceLinkLayerAddress
        ?? (isDuplicateAddressDetection || isUnicast ? header.source : nil)
    else { return .ignored(.noSourceLinkLayerAddress) }
    guard requester != .zero, !requester.isMulticast else { return .ignored(.invalidSender) }
    let owner: MACAddress
    do throws(FrameIgnoreReason) {
      owner = try self.replyMACAddress(for: address, to: requester, on: interface, now: now)
    } catch {
      return .ignored(error)
    }
    // RFC 4861 §7.2.4: Override is set, because this node replies for its own address and not as a proxy.
    // GRUB files an advertisement under its source address, and OVN's port security drops it unless that address is
    // allowed. A reply for another node keeps the link-local source, so that no switch binds the address to this port.
    NeighborAdvertisement(
      source: owner == interface.macAddress ? solicitation.target : linkLocalAddress,
      destination: isDuplicateAddressDetection ? .allNodes : solicitation.source,
      isSolicited: !isDuplicateAddressDetection, isOverride: true, target: solicitation.target,
      targetLinkLayerAddress: owner
    ).encodeFrame(
      from: interface.macAddress,
      to: isDuplicateAddressDetection ? IPv6Address.allNodes.multicastMACAddress : requester,
      into: &bytes)
    return .replied(address)
  }

  /// Records that the sender of a neighbor advertisement claims the address. Advertisements never get a reply.
  private mutating func handleAdvertisement(
    _ payload: RawSpan, _ header: EthernetHeader, on interface: ResponderInterface,
    now: ContinuousClock.Instant
  ) -> Outcome {
    let advertisement: NeighborAdvertisement
    do throws(NeighborDiscoveryError) {
      advertisement = try NeighborAdvertisement(decoding: payload)
    } catch {
      return .ignored(FrameIgnoreReason(error))
    }
    let owner = advertisement.targetLinkLayerAddress ?? header.source
    guard !isLocal(owner, interface) else { return .ignored(.ownFrame) }
    guard owner != .zero, !owner.isMulticast else { return .ignored(.invalidSender) }
    handleClaim(by: owner, to: .v6(advertisement.target), on: interface, now: now)
    return .ignored(.notSolicitation)
  }

  /// Returns the MAC address to put in a reply. This is the interface's address, or the owner's address when
  /// replying on behalf of another node.
  ///
  /// Throws if the request must not be answered. A reply counts toward the requester's rate limit.
  private mutating func replyMACAddress(
    for address: IPAddress, to requester: MACAddress, on interface: ResponderInterface,
    now: ContinuousClock.Instant
  ) throws(FrameIgnoreReason) -> MACAddress {
    guard let entry = entries[address] else { throw .notAnnounced }
    let owner: MACAddress?
    switch entry.stage {
    case .announced, .transferring: owner = interface.macAddress
    case .respondingForOwner: owner = entry.ownerMACAddresses[interface.name]
    case .probing, .confirmingConflict, .inUse: throw .probedAddress
    case .watched: throw .notAnnounced
    }
    guard interface.isSelected(by: entry.interfaceSelection) else { throw .otherInterface }
    guard replyLimiter?.tryAcquire(for: requester, now: now) ?? true else { throw .rateLimited }
    guard let owner else { throw .notAnnounced }
    return owner
  }
}
