import Testing

@testable import MetalLBController

/// Tests when a node is declared dead. Times are in seconds since the controller started.
@Suite struct DeadNodeVoteTests {
  /// A cluster of nodes `a`, `b`, `c`… with a controller that sees their reports.
  struct Cluster {
    private let start = ContinuousClock.now
    private var reports: [String: Set<String>]
    private var verdict: DeadNodeVote

    init(_ nodes: String, at first: [String: Set<String>] = [:]) {
      reports = Dictionary(uniqueKeysWithValues: nodes.map { (String($0), []) })
      reports.merge(first) { $1 }
      verdict = DeadNodeVote(reports, now: start)
    }

    private func at(_ seconds: Double) -> ContinuousClock.Instant {
      start + .milliseconds(Int((seconds * 1000).rounded()))
    }

    /// Sets the nodes that each of the given speakers reports as dead from now on.
    mutating func report(_ seconds: Double, _ newReports: [String: Set<String>]) {
      reports.merge(newReports) { $1 }
      verdict.update(reports, now: at(seconds))
      _ = verdict.decide(now: at(seconds))
    }

    mutating func decide(_ seconds: Double) -> DeadNodeVote.Decision {
      verdict.decide(now: at(seconds))
    }

    mutating func dead(_ seconds: Double) -> Set<String> { decide(seconds).dead }

    mutating func recordAlive(of node: String, _ seconds: Double) {
      verdict.recordAlive(of: node, now: at(seconds))
    }

    func due(_ decision: DeadNodeVote.Decision) -> Duration? {
      decision.nextDeadline.map { $0 - start }
    }
  }

  @Test func `A node is declared dead once a majority has lasted for the confirmation delay`() {
    var cluster = Cluster("abc")
    cluster.report(1, ["a": ["c"]])
    #expect(cluster.decide(1) == .init(suspected: ["c"]))
    cluster.report(1.1, ["b": ["c"]])
    let decision = cluster.decide(1.2)
    #expect(decision.dead.isEmpty)
    #expect(cluster.due(decision) == .milliseconds(1900))
    #expect(cluster.decide(1.9) == .init(dead: ["c"], suspected: ["c"]))
  }

  struct Vote: CustomTestStringConvertible {
    var nodes: String
    var reports: [String: Set<String>]
    var dead: Set<String>
    var isWidespread = false
    var testDescription: String
  }

  static let votes: [Vote] = [
    .init(
      nodes: "abcd", reports: ["a": ["d"], "b": ["d"]], dead: [],
      testDescription: "half of the speakers are not enough"),
    .init(
      nodes: "abcd", reports: ["a": ["d"], "b": ["d"], "c": ["d"]], dead: ["d"],
      testDescription: "three of four are"),
    .init(
      nodes: "ab", reports: ["a": ["b"]], dead: [], isWidespread: true,
      testDescription: "with two nodes, the isolated node cannot be identified"),
    .init(
      nodes: "a", reports: ["a": ["a"]], dead: [],
      testDescription: "a speaker does not know that its own node is dead"),
    .init(
      nodes: "abc", reports: ["a": ["c"], "b": ["c"], "c": ["a", "b"]], dead: ["c"],
      testDescription: "a node that is cut off accuses the others in vain"),
    .init(
      nodes: "abcdef",
      reports: ["a": ["e", "f"], "b": ["e", "f"], "c": ["e", "f"], "d": ["e", "f"]],
      dead: ["e", "f"], testDescription: "two of six may die at once"),
    .init(
      nodes: "abcde", reports: ["a": ["d", "e"], "b": ["d", "e"], "c": ["d", "e"]], dead: [],
      isWidespread: true, testDescription: "two of five are probably cut off"),
    .init(
      nodes: "abcd",
      reports: ["a": ["c", "d"], "b": ["c", "d"], "c": ["a", "b"], "d": ["a", "b"]], dead: [],
      isWidespread: true, testDescription: "of two halves none is dead"),
    .init(
      nodes: "abc", reports: ["a": ["x"], "b": ["x"], "c": ["x"]], dead: [],
      testDescription: "a node without a speaker has left the cluster"),
    .init(
      nodes: "abcde", reports: ["a": ["b", "c", "d", "e"], "b": ["a"], "c": ["a"], "d": ["a"]],
      dead: ["a"], testDescription: "the speaker of a dead node has no vote"),
  ]

  @Test(arguments: votes) func `Speaker reports determine which nodes are dead`(vote: Vote) {
    var cluster = Cluster(vote.nodes)
    cluster.report(1, vote.reports)
    let decision = cluster.decide(2)
    #expect(decision.dead == vote.dead)
    #expect(decision.isWidespread == vote.isWidespread)
  }

  @Test func `Nodes that are partitioned together are exempt, including the last one to recover`() {
    var cluster = Cluster("abcde")
    cluster.report(1, ["a": ["d"], "b": ["d"], "c": ["d"]])
    // The second node's failure is detected slightly later.
    cluster.report(1.6, ["a": ["d", "e"]])
    #expect(cluster.decide(2.5).isWidespread)
    cluster.report(9, ["a": ["e"], "b": ["e"], "c": ["e"]])
    for seconds in [9, 11, 20, 38] { #expect(cluster.dead(Double(seconds)).isEmpty) }
    // A node can be declared dead again one minute after it recovers.
    cluster.report(40, ["a": [], "b": [], "c": []])
    cluster.report(101, ["a": ["e"], "b": ["e"], "c": ["e"]])
    #expect(cluster.dead(102) == ["e"])
  }

  @Test func `A second failure that exceeds the one-third limit revokes the first decision`() {
    var cluster = Cluster("abcde")
    cluster.report(1, ["a": ["e"], "b": ["e"], "c": ["e"], "d": ["e"]])
    #expect(cluster.dead(2) == ["e"])
    cluster.report(3, ["a": ["d", "e"]])
    #expect(cluster.decide(4) == .init(suspected: ["d", "e"], isWidespread: true))
  }

  @Test func `A flapping node is declared dead at most once a minute`() {
    var cluster = Cluster("abc")
    cluster.report(1, ["a": ["c"], "b": ["c"]])
    #expect(cluster.dead(2) == ["c"])
    for start in stride(from: 5.0, to: 50, by: 10) {
      cluster.report(start, ["a": [], "b": []])
      cluster.report(start + 5, ["a": ["c"], "b": ["c"]])
      #expect(cluster.dead(start + 8).isEmpty)
    }
    cluster.report(60, ["a": [], "b": []])
    cluster.report(119, ["a": ["c"], "b": ["c"]])
    #expect(cluster.dead(121).isEmpty)
    cluster.report(130, ["a": [], "b": []])
    cluster.report(191, ["a": ["c"], "b": ["c"]])
    #expect(cluster.dead(192) == ["c"])
  }

  @Test func `The confirmation delay restarts if the majority is briefly lost`() {
    var cluster = Cluster("abc")
    cluster.report(1, ["a": ["c"], "b": ["c"]])
    cluster.report(1.5, ["b": []])
    cluster.report(1.7, ["b": ["c"]])
    #expect(cluster.dead(2.4).isEmpty)
    #expect(cluster.dead(2.5) == ["c"])
  }

  @Test func `Reports from before the controller started are ignored`() {
    var cluster = Cluster("abc", at: ["a": ["c"], "b": ["c"]])
    for seconds in [0, 1, 10] { #expect(cluster.decide(Double(seconds)) == .init()) }
    // One speaker reports the node again, but the other speaker may have died long ago.
    cluster.report(11, ["a": []])
    cluster.report(12, ["a": ["c"]])
    #expect(cluster.dead(13).isEmpty)
  }

  @Test func `The stale report of a dead speaker is not counted`() {
    var cluster = Cluster("abcdefg")
    cluster.report(1, ["b": ["e"]])
    cluster.report(2, ["a": ["b"], "c": ["b"], "d": ["b"], "e": ["b"], "f": ["b"], "g": ["b"]])
    #expect(cluster.dead(3) == ["b"])
    // If the dead speaker's report counted, `e` would have four of seven votes.
    cluster.report(4, ["a": ["b", "e"], "c": ["b", "e"], "d": ["b", "e"]])
    #expect(cluster.dead(5) == ["b"])
    cluster.report(6, ["f": ["b", "e"]])
    #expect(cluster.dead(7) == ["b", "e"])
  }

  @Test func `Reports that are not renewed expire`() {
    var cluster = Cluster("abc")
    cluster.report(1, ["a": ["c"]])
    // The second speaker agrees 30 seconds later, by which time the first may have died.
    cluster.report(31.5, ["b": ["c"]])
    #expect(cluster.dead(33).isEmpty)
  }

  @Test func `Reports that arrive together after an API server outage are counted`() {
    var cluster = Cluster("abc")
    cluster.report(300, ["a": ["c"], "b": ["c"]])
    #expect(cluster.dead(301) == ["c"])
  }

  @Test func `A node with a live kubelet is exempt while speakers keep reporting it as dead`() {
    var cluster = Cluster("abc")
    cluster.report(1, ["a": ["c"], "b": ["c"]])
    #expect(cluster.dead(2) == ["c"])
    cluster.recordAlive(of: "c", 8)
    for seconds in [8, 9, 20] { #expect(cluster.dead(Double(seconds)).isEmpty) }
    cluster.report(200, ["a": ["c"], "b": ["c"]])
    #expect(cluster.dead(201).isEmpty)
  }

  @Test func `Controllers that start at different times never disagree about a live node`() {
    var (first, second) = (Cluster("abc"), Cluster("abc", at: ["a": ["c"]]))
    first.report(1, ["a": ["c"]])
    for seconds in [1.5, 3] {
      #expect(first.dead(seconds).isEmpty)
      #expect(second.dead(seconds).isEmpty)
    }
    // The first controller counts both claims, but the second treats the older claim as stale. One controller marking
    // the Pods is enough.
    first.report(4, ["b": ["c"]])
    second.report(4, ["b": ["c"]])
    #expect(first.dead(5) == ["c"])
    #expect(second.dead(5).isEmpty)
  }
}
