import Foundation
import NetworkAddresses
import Testing

/// Control packets captured from real routers and stored in `Fixtures/`.
struct BFDRecording {
  struct Datagram {
    var time: Duration
    var source: IPAddress
    var destination: IPAddress
    var port: UInt16
    var timeToLive: Int32
    var payload: [UInt8]
  }

  static let allNames = ["frr-single-hop", "frr-multihop", "bird-multihop"]

  let datagrams: [Datagram]

  init(_ name: String) throws {
    let file = try #require(
      Bundle.module.url(forResource: name, withExtension: "txt", subdirectory: "Fixtures"))
    datagrams = try String(contentsOf: file, encoding: .utf8).split(separator: "\n")
      .filter { !$0.hasPrefix("#") }
      .map { line in
        let fields = line.split(separator: " ")
        let payload = Array(fields[5].utf8)
        return Datagram(
          time: .seconds(try #require(Double(fields[0]))),
          source: try #require(IPAddress(fields[1])),
          destination: try #require(IPAddress(fields[2])),
          port: try #require(UInt16(fields[3])), timeToLive: try #require(Int32(fields[4])),
          payload: try stride(from: 0, to: payload.count, by: 2).map { index in
            let digits = String(decoding: payload[index..<index + 2], as: UTF8.self)
            return try #require(UInt8(digits, radix: 16))
          })
      }
  }
}
