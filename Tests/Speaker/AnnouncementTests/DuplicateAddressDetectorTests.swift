import Announcement
import Layer2
import NetworkAddresses
import Testing

@Suite struct DuplicateAddressDetectorTests {
  private let start = ContinuousClock.now
  private let address = IPAddress("203.0.113.7") ?? .v4(.unspecified)

  @Test func `An address is new for ten minutes or until a node announces it`() {
    var detector = DuplicateAddressDetector()
    #expect(!detector.isNew(address, now: start))
    detector.recordAssignment(of: [address], isRecent: true, now: start)
    #expect(detector.isNew(address, now: start + .seconds(599)))
    #expect(!detector.isNew(address, now: start + .seconds(600)))
    detector.markAnnounced([address])
    #expect(!detector.isNew(address, now: start))
  }

  @Test func `A shared address is new only for the first Service that gets it`() {
    var detector = DuplicateAddressDetector()
    detector.recordAssignment(of: [address], isRecent: false, now: start)
    detector.recordAssignment(of: [address], isRecent: true, now: start)
    #expect(!detector.isNew(address, now: start))
    detector.recordRelease(of: [address])
    detector.recordAssignment(of: [address], isRecent: true, now: start)
    #expect(!detector.isNew(address, now: start))
    detector.recordRelease(of: [address])
    detector.recordRelease(of: [address])
    detector.recordAssignment(of: [address], isRecent: true, now: start)
    #expect(detector.isNew(address, now: start))
    detector.recordRelease(of: [address])
    #expect(!detector.isNew(address, now: start))
  }

  @Test func `A series of forged hosts is reported only once`() {
    var detector = DuplicateAddressDetector()
    let reported = (0..<120 as Range<UInt64>).map { second in
      let claim = AddressClaim(
        address: address, macAddress: MACAddress(number: 0x0200_0000_0000 + second) ?? .zero,
        interface: "eth0", stage: .announcing)
      return detector.recordConflict(claim, now: start + .seconds(Int64(second)))
    }
    #expect(reported.count { $0 } == 1)
  }

  @Test func `A conflict is reported again only after it has expired or changed`() {
    var detector = DuplicateAddressDetector()
    var claim = AddressClaim(
      address: address, macAddress: .broadcast, interface: "eth0", stage: .announcing)
    let reported = [0, 599, 1199].map { detector.recordConflict(claim, now: start + .seconds($0)) }
    #expect(reported == [true, false, true])
    claim.stage = .probing
    let isReported = detector.recordConflict(claim, now: start + .seconds(1200))
    #expect(isReported)
    #expect(detector.conflict(of: address, now: start + .seconds(1200))?.isAnnounced == false)
    detector.endProbing(address)
    #expect(detector.conflict(of: address, now: start + .seconds(1200)) == nil)
  }
}
