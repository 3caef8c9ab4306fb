import SeededRandomness
import Testing

@testable import Membership

extension Simulation {
  /// The scheduled events, ordered by time and then by insertion.
  struct EventQueue {
    private struct Key {
      var time: ContinuousClock.Instant
      var sequenceNumber: Int

      func precedes(_ other: Key) -> Bool {
        time == other.time ? sequenceNumber < other.sequenceNumber : time < other.time
      }
    }

    private var heap: [Key] = []
    private var entries: [Int: Entry] = [:]

    var nextTime: ContinuousClock.Instant? { heap.first?.time }

    mutating func insert(_ entry: Entry) {
      let key = Key(time: entry.time, sequenceNumber: entry.sequenceNumber)
      entries[entry.sequenceNumber] = entry
      heap.append(key)
      var child = heap.count - 1
      while child > 0, key.precedes(heap[(child - 1) / 2]) {
        heap[child] = heap[(child - 1) / 2]
        child = (child - 1) / 2
      }
      heap[child] = key
    }

    mutating func popFirst() -> Entry? {
      guard let first = heap.first, let last = heap.popLast() else { return nil }
      var parent = 0
      while 2 * parent + 1 < heap.count {
        var child = 2 * parent + 1
        if child + 1 < heap.count, heap[child + 1].precedes(heap[child]) { child += 1 }
        guard heap[child].precedes(last) else { break }
        heap[parent] = heap[child]
        parent = child
      }
      if !heap.isEmpty { heap[parent] = last }
      return entries.removeValue(forKey: first.sequenceNumber)
    }
  }
}

/// A named parameter profile, so that test output shows the name rather than the values.
enum SimulatedProfile: String, CaseIterable {
  case lan, wan, fast

  var parameters: MemberlistParameters {
    switch self {
    case .lan: .lan
    case .wan: .wan
    case .fast: .fast
    }
  }
}

extension Simulation {
  /// Returns how long after `time` each other node observed the departure of a member.
  func departures(
    of index: Int, since time: ContinuousClock.Instant
  ) -> [(node: Int, delay: Duration, state: MemberState)] {
    let name = nodes[index].configuration.name
    return nodes.indices.compactMap { node in
      for (when, event) in nodes[node].reportedEvents {
        if case .left(let member) = event, member.name == name {
          return (node, when - time, member.state)
        }
      }
      return nil
    }
  }

  /// A description of every departure that any node observed.
  var allDepartures: [String] {
    nodes.flatMap { node in
      node.reportedEvents.compactMap { entry in
        if case .left(let member) = entry.event {
          "\(node.configuration.name) lost \(member.name) at \(entry.time - start)"
        } else {
          nil
        }
      }
    }
  }
}

extension Simulation {
  /// The generator for the test's own random choices.
  var randomness: SeededGenerator {
    get { generator }
    set { generator = newValue }
  }

  /// Delivers a message to a node as if it came from the network.
  mutating func inject(_ message: Message, into index: Int) {
    let format = nodes[index].stateMachine?.format ?? WireFormat()
    callStateMachine(of: index) { stateMachine, now, generator in
      let datagram = format.encodeDatagram(message.encoded, withChecksum: true, using: &generator)
      return stateMachine.receive(
        datagram: datagram, from: stateMachine.localMember.address, now: now, using: &generator)
    }
  }
}
