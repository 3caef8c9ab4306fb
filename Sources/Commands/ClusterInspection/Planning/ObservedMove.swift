package import KubernetesAPI
package import Layer2
import NetworkAddresses

/// An address move between two hosts, as observed on a link.
package struct ObservedMove: Sendable, Hashable {
  package var time: Timestamp
  package var move: AddressMoveDetector.Move

  package init(time: Timestamp, move: AddressMoveDetector.Move) {
    self.time = time
    self.move = move
  }

  var address: IPAddress { .v4(move.address) }

  func json(of service: NamespacedName) -> JSONValue {
    [
      "at": .string(time.rfc3339Micro), "namespace": .string(service.namespace),
      "name": .string(service.name), "address": .string("\(address)"),
      "from": move.previousOwner.map { .string("\($0)") } ?? .null,
      "to": .string("\(move.newOwner)"),
      "silenceMilliseconds": move.outage.map { .integer(Int64($0 / .milliseconds(1))) } ?? .null,
    ]
  }
}

extension ObservedMove: CustomStringConvertible {
  /// `192.0.2.8 moved from 02:00:00:00:00:0a to 02:00:00:00:00:0b after 5.20 s of unanswered ARP requests`
  package var description: String {
    let what =
      switch move.previousOwner {
      case move.newOwner: "\(move.address) is announced again by \(move.newOwner)"
      case let from?: "\(move.address) moved from \(from) to \(move.newOwner)"
      case nil: "\(move.address) is announced by \(move.newOwner)"
      }
    return what + (move.outage.map { " after \($0.downtimeText) of unanswered ARP requests" } ?? "")
  }
}
