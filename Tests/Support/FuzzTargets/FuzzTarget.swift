/// Code that receives input from outside the process, together with the state machines behind it.
///
/// A target passes if it returns for every input. `hack/fuzz` runs a target under libFuzzer, and `FuzzTargetsTests`
/// runs all targets on their seeds and on systematic variations of the seeds.
package struct FuzzTarget: Sendable, CustomStringConvertible {
  /// The name to pass to `hack/fuzz`.
  package let name: String
  /// Returns valid inputs, from which the fuzzer starts.
  package let seeds: @Sendable () -> [[UInt8]]
  /// Processes one input. Returns whether the input got past the decoder and had an effect, which every seed must.
  package let run: @Sendable ([UInt8]) -> Bool

  package var description: String { name }

  package static let all: [FuzzTarget] = [
    .layer2, .bgp, .bfd, .memberlist, .metadata, .json, .protobuf, .objects,
  ]
}

/// One event for a state machine. An input is a sequence of steps.
///
/// ```
/// kind (1 byte) | delay (1 byte) | payload | separator | kind | …
/// ```
///
/// Steps are separated instead of having a length, so that the fuzzer can insert and remove bytes in a payload.
struct Step {
  private static let separator: [UInt8] = [0xf5, 0x5f, 0xf5, 0x5f]

  /// Selects what the target does with the payload.
  var kind: UInt8 = 0
  /// The encoded ``delay``.
  var delayCode: UInt8 = 1
  var payload: [UInt8]

  /// The time that passes before the step, from zero to about a minute.
  var delay: Duration { .milliseconds(Int(delayCode) * Int(delayCode)) }

  static func decode(_ input: [UInt8]) -> [Step] {
    var steps: [Step] = []
    var (start, end) = (0, 0)
    while end <= input.count {
      guard
        end == input.count || input[end] == separator[0] && input[end...].starts(with: separator)
      else {
        end += 1
        continue
      }
      if end - start >= 2 {
        steps.append(
          Step(
            kind: input[start], delayCode: input[start + 1], payload: Array(input[start + 2..<end]))
        )
      }
      end += separator.count
      start = end
    }
    return steps
  }

  static func encode(_ steps: [Step]) -> [UInt8] {
    Array(steps.map { [$0.kind, $0.delayCode] + $0.payload }.joined(separator: separator))
  }
}

/// A virtual clock with the timers that a state machine has requested.
struct Timers<Timer: Hashable & Sendable>: Sendable {
  private(set) var now = ContinuousClock.now
  private var deadlines: [(timer: Timer, time: ContinuousClock.Instant)] = []

  mutating func set(_ timer: Timer, after delay: Duration) {
    cancel(timer)
    deadlines.append((timer, now + delay))
  }

  mutating func cancel(_ timer: Timer) { deadlines.removeAll { $0.timer == timer } }

  /// Advances the clock, and returns the timers that have expired, earliest first.
  mutating func advance(by delay: Duration) -> [Timer] {
    now += delay
    let expired = deadlines.filter { $0.time <= now }.sorted { $0.time < $1.time }.map(\.timer)
    for timer in expired { cancel(timer) }
    return expired
  }
}
