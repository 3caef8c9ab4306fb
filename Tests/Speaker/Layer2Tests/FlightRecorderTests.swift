import NetworkAddresses
import Testing

@testable import Layer2

@Suite struct FlightRecorderTests {
  private let start = ContinuousClock.now
  private let address = IPv4Address(rawValue: 0xc000_0208)
  private let otherAddress = IPv4Address(rawValue: 0xc000_0209)
  private let host = MACAddress("02:00:00:00:00:01") ?? .zero

  private func request(for address: IPv4Address) -> [UInt8] {
    var frame: [UInt8] = []
    ARPPacket(
      operation: .request, senderHardwareAddress: host, senderProtocolAddress: .unspecified,
      targetHardwareAddress: .zero, targetProtocolAddress: address
    ).encodeFrame(to: .broadcast, into: &frame)
    return frame
  }

  @Test func `Frames are recorded from two seconds before to two seconds after an address moves`() {
    var recorder = FlightRecorder()
    let times = [-3.0, -1, 0.5, 1.5, 2.5].map { start + .seconds($0) }
    for time in times.prefix(2) {
      recorder.record(request(for: address), on: 1, now: time)
      recorder.record(request(for: otherAddress), on: 1, now: time)
    }
    recorder.startRecording(.v4(address), now: start)
    for time in times.dropFirst(2) {
      recorder.record(request(for: address), on: 2, now: time)
      recorder.record(request(for: otherAddress), on: 2, now: time)
    }
    let frames = recorder.frames(for: .v4(address))
    #expect(frames.map(\.time) == Array(times[1...3]))
    #expect(frames.map(\.interface) == [1, 2, 2])
    #expect(frames.allSatisfy { $0.bytes == request(for: address) })
    #expect(recorder.frames(for: .v4(otherAddress)).isEmpty)
  }

  @Test func `Neighbor discovery frames are recorded for IPv6`() throws {
    let six = try #require(IPv6Address("fd98::8"))
    let source = try #require(IPv6Address("fe80::1"))
    var frame: [UInt8] = []
    NeighborAdvertisement(
      source: source, destination: .allNodes, isSolicited: false, isOverride: true, target: six,
      targetLinkLayerAddress: host
    ).encodeFrame(from: host, to: .broadcast, into: &frame)
    var recorder = FlightRecorder()
    recorder.startRecording(.v6(six), now: start)
    recorder.record(frame, on: 1, now: start)
    recorder.record(request(for: address), on: 1, now: start)
    #expect(recorder.frames(for: .v6(six)).map(\.bytes) == [frame])
  }

  @Test func `Both the frames per recording and the number of recordings are limited`() {
    var recorder = FlightRecorder()
    recorder.startRecording(.v4(address), now: start)
    for _ in 0..<5000 { recorder.record(request(for: address), on: 1, now: start) }
    #expect(recorder.frames(for: .v4(address)).count == FlightRecorder.frameLimit)
    // So many addresses move at the same time that the later ones are not recorded.
    let many = (0..<500).map { IPAddress.v4(IPv4Address(rawValue: 0x0a00_0000 + $0)) }
    for address in many {
      recorder.startRecording(address, now: start)
      if case .v4(let address) = address {
        recorder.record(request(for: address), on: 1, now: start)
      }
    }
    #expect(!recorder.frames(for: many[0]).isEmpty)
    #expect(recorder.frames(for: many[499]).isEmpty)
    // Once the earlier recordings have finished, a new one can start.
    recorder.startRecording(many[499], now: start + .seconds(3))
    recorder.record(
      request(for: IPv4Address(rawValue: 0x0a00_01f3)), on: 1, now: start + .seconds(3))
    #expect(!recorder.frames(for: many[499]).isEmpty)
  }
}
