import BGPMessages
import NetworkAddresses
import Testing

@testable import BGP

struct OpenExchangeTests {
  private func negotiate(
    _ settings: PeerSettings = TestSession.settings, _ open: OpenMessage,
    isOverIPv6: Bool = false
  ) throws(SessionFailure) -> NegotiatedParameters {
    try settings.negotiate(with: open, isOverIPv6: isOverIPv6)
  }

  @Test func `The OPEN advertises the supported capabilities`() {
    var settings = TestSession.settings
    settings.families = [.ipv6, .ipv4]
    settings.localAS = 4_200_000_000
    let open = settings.openMessage(isRestarting: true, isOverIPv6: false)
    #expect(open.twoOctetASNumber == 23456)
    #expect(open.holdTime == 90)
    #expect(open.identifier == TestSession.localAddress)
    #expect(
      open.capabilities == [
        .multiprotocol(RouteFamily(.ipv4)), .multiprotocol(RouteFamily(.ipv6)), .routeRefresh,
        .extendedMessage,
        .gracefulRestart(
          .init(
            isRestarting: true, supportsNotification: false, restartTime: 15,
            families: [
              .init(RouteFamily(.ipv4), preservesForwarding: true),
              .init(RouteFamily(.ipv6), preservesForwarding: true),
            ])),
        .fourOctetASNumber(4_200_000_000),
      ])
  }

  @Test func `ADD-PATH is never offered, and extended next hop is offered only over IPv6`() {
    var settings = TestSession.settings
    settings.restartTime = nil
    for isOverIPv6 in [false, true] {
      let capabilities = settings.openMessage(isRestarting: false, isOverIPv6: isOverIPv6)
        .capabilities
      #expect(capabilities.contains(.extendedNextHop) == isOverIPv6)
      #expect(!capabilities.contains { $0.isGracefulRestart })
      #expect(!capabilities.contains { if case .additionalPaths = $0 { true } else { false } })
    }
  }

  @Test(
    arguments: [
      (PeerSettings.RemoteAS.number(64513), 64513, true), (.number(64513), 64512, false),
      (.internal, 64512, true), (.internal, 64513, false), (.external, 64513, true),
      (.external, 64512, false),
    ] as [(PeerSettings.RemoteAS, ASNumber, Bool)])
  func `The peer's AS must match the configuration`(
    remoteAS: PeerSettings.RemoteAS, number: ASNumber, isAccepted: Bool
  ) throws {
    var settings = TestSession.settings
    settings.remoteAS = remoteAS
    let open = TestSession.openMessage(asNumber: number)
    if isAccepted {
      #expect(try negotiate(settings, open).isInternal == (number == 64512))
    } else {
      #expect(throws: SessionFailure.unexpectedAS(number)) { try negotiate(settings, open) }
    }
  }

  @Test func `Identifiers must be unique only within an AS (RFC 6286)`() throws {
    var settings = TestSession.settings
    settings.remoteAS = .internal
    #expect(throws: SessionFailure.duplicateRouterID(TestSession.localAddress)) {
      try negotiate(
        settings, TestSession.openMessage(asNumber: 64512, identifier: TestSession.localAddress))
    }
    #expect(
      try !negotiate(TestSession.openMessage(identifier: TestSession.localAddress)).isInternal)
  }

  private func negotiate(_ open: OpenMessage) throws -> NegotiatedParameters {
    try negotiate(TestSession.settings, open)
  }

  @Test(arguments: [(90, 30), (9, 9), (0, 0)] as [(UInt16, Int)])
  func `The lower hold time is used`(peer: UInt16, expected: Int) throws {
    var settings = TestSession.settings
    settings.holdTime = .seconds(30)
    let hold = try negotiate(settings, TestSession.openMessage(holdTime: peer)).holdTime
    #expect(hold == .seconds(expected))
  }

  @Test func `KEEPALIVEs are sent at least three times per hold time, with jitter`() {
    var settings = TestSession.settings
    #expect(
      settings.keepaliveInterval(for: .seconds(90)) == .milliseconds(22_500)...(.seconds(30)))
    settings.keepaliveInterval = .seconds(4)
    #expect(settings.keepaliveInterval(for: .seconds(90)) == .seconds(3)...(.seconds(4)))
    #expect(settings.keepaliveInterval(for: .seconds(3)) == .milliseconds(750)...(.seconds(1)))
    #expect(settings.keepaliveInterval(for: .zero) == nil)
  }

  @Test func `Only families that both sides support are negotiated`() throws {
    var settings = TestSession.settings
    settings.families = [.ipv4, .ipv6]
    func families(_ capabilities: [Capability]) throws -> Set<AddressFamily> {
      try negotiate(settings, TestSession.openMessage(capabilities: capabilities)).families
    }
    #expect(try families([]) == [.ipv4])
    #expect(try families([.multiprotocol(RouteFamily(.ipv6))]) == [.ipv6])
    #expect(try families([.multiprotocol(RouteFamily(afi: 1, safi: 128))]).isEmpty)
    #expect(
      try families([.multiprotocol(RouteFamily(.ipv6)), .multiprotocol(RouteFamily(.ipv4))])
        == [.ipv4, .ipv6])
    settings.families = [.ipv6]
    #expect(try families([]).isEmpty)
  }

  @Test func `A capability that only one side offers is not used`() throws {
    let plain = OpenMessage(
      asNumber: 64513, holdTime: 90, identifier: TestSession.routerAddress, capabilities: [])
    var old = plain
    old.capabilities = []
    #expect(try negotiate(old).format == MessageFormat(hasFourOctetASNumbers: false))
    #expect(try negotiate(plain).format == MessageFormat())
    #expect(try !negotiate(plain).retainsRoutes)
    var rich = plain
    rich.capabilities += [.extendedMessage, .extendedNextHop, TestSession.gracefulRestart]
    #expect(try negotiate(rich).format == MessageFormat(hasExtendedMessages: true))
    #expect(try negotiate(rich).retainsRoutes)
    #expect(try !negotiate(rich).hasExtendedNextHop)
    #expect(try negotiate(TestSession.settings, rich, isOverIPv6: true).hasExtendedNextHop)
    var settings = TestSession.settings
    settings.restartTime = nil
    #expect(try !negotiate(settings, rich).retainsRoutes)
  }
}
