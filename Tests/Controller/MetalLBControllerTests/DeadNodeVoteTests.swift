import Testing

@testable import MetalLBController

/// Tests when a node is declared dead. Times are in seconds since the controller started.
@Suite struct DeadNodeVoteTests {
  /// A cluster of nodes `a`, `b`, `c`… with a controller that sees their reports.
  struct Cluster {
    private let start = ContinuousClock.now
    private var reports: [String: Set<String>]
    private var vote: DeadNodeVote

    init(_ nodes: String, at first: [String: Set<String>] = [:]) {
      reports = Dictionary(uniqueKeysWithValues: nodes.map { (String($0), []) })
      reports.merge(first) { $1 }
      vote = DeadNodeVote(reports, now: start)
    }

    private func instant(at seconds: Double) -> ContinuousClock.Instant {
      start + .milliseconds(Int((seconds * 1000).rounded()))
    }

    /// Sets the nodes that each of the given speakers reports as dead from now on.
    mutating func report(at seconds: Double, _ newReports: [String: Set<String>]) {
      reports.merge(newReports) { $1 }
      vote.update(reports, now: instant(at: seconds))
      _ = vote.decide(now: instant(at: seconds))
    }

    mutating func decide(at seconds: Double) -> DeadNodeVote.Decision {
      vote.decide(now: instant(at: seconds))
    }

    mutating func deadNodes(at seconds: Double) -> Set<String> { decide(at: seconds).deadNodes }

    mutating func markAlive(_ node: String, at seconds: Double) {
      vote.markAlive(node, now: instant(at: seconds))
    }

    func nextDeadline(of decision: DeadNodeVote.Decision) -> Duration? {
      decision.nextDeadline.map { $0 - start }
    }
  }

  @Test func `A node is declared dead once a majority has lasted for the confirmation delay`() {
    var cluster = Cluster("abc")
    cluster.report(at: 1, ["a": ["c"]])
    #expect(cluster.decide(at: 1) == .init(suspectedNodes: ["c"]))
    cluster.report(at: 1.1, ["b": ["c"]])
    let decision = cluster.decide(at: 1.2)
    #expect(decision.deadNodes.isEmpty)
    #expect(cluster.nextDeadline(of: decision) == .milliseconds(1900))
    #expect(cluster.decide(at: 1.9) == .init(deadNodes: ["c"], suspectedNodes: ["c"]))
  }

  struct VoteCase: CustomTestStringConvertible {
    var nodes: String
    var reports: [String: Set<String>]
    var expectedDeadNodes: Set<String>
    var isWidespread = false
    var testDescription: String
  }

  static let voteCases: [VoteCase] = [
    .init(
      nodes: "abcd", reports: ["a": ["d"], "b": ["d"]], expectedDeadNodes: [],
      testDescription: "half of the speakers are not enough"),
    .init(
      nodes: "abcd", reports: ["a": ["d"], "b": ["d"], "c": ["d"]], expectedDeadNodes: ["d"],
      testDescription: "three of four speakers are enough"),
    .init(
      nodes: "ab", reports: ["a": ["b"]], expectedDeadNodes: [], isWidespread: true,
      testDescription: "with two nodes, the isolated node cannot be identified"),
    .init(
      nodes: "a", reports: ["a": ["a"]], expectedDeadNodes: [],
      testDescription: "a speaker's report about its own node is ignored"),
    .init(
      nodes: "abc", reports: ["a": ["c"], "b": ["c"], "c": ["a", "b"]], expectedDeadNodes: ["c"],
      testDescription: "reports from an isolated node do not mark other nodes dead"),
    .init(
      nodes: "abcdef",
      reports: ["a": ["e", "f"], "b": ["e", "f"], "c": ["e", "f"], "d": ["e", "f"]],
      expectedDeadNodes: ["e", "f"], testDescription: "two of six nodes can fail at the same time"),
    .init(
      nodes: "abcde", reports: ["a": ["d", "e"], "b": ["d", "e"], "c": ["d", "e"]],
      expectedDeadNodes: [],
      isWidespread: true, testDescription: "losing two of five nodes is treated as a partition"),
    .init(
      nodes: "abcd",
      reports: ["a": ["c", "d"], "b": ["c", "d"], "c": ["a", "b"], "d": ["a", "b"]],
      expectedDeadNodes: [],
      isWidespread: true, testDescription: "no node is dead after an even split"),
    .init(
      nodes: "abc", reports: ["a": ["x"], "b": ["x"], "c": ["x"]], expectedDeadNodes: [],
      testDescription: "a node without a speaker has left the cluster"),
    .init(
      nodes: "abcde", reports: ["a": ["b", "c", "d", "e"], "b": ["a"], "c": ["a"], "d": ["a"]],
      expectedDeadNodes: ["a"], testDescription: "the speaker of a dead node has no vote"),
  ]

  @Test(arguments: voteCases) func `Speaker reports determine which nodes are dead`(vote: VoteCase)
  {
    var cluster = Cluster(vote.nodes)
    cluster.report(at: 1, vote.reports)
    let decision = cluster.decide(at: 2)
    #expect(decision.deadNodes == vote.expectedDeadNodes)
    #expect(decision.isWidespreadFailure == vote.isWidespread)
  }

  @Test func `Nodes that are partitioned together are exempt, including the last one to recover`() {
    var cluster = Cluster("abcde")
    cluster.report(at: 1, ["a": ["d"], "b": ["d"], "c": ["d"]])
    // The second node's failure is detected slightly later.
    cluster.report(at: 1.6, ["a": ["d", "e"]])
    #expect(cluster.decide(at: 2.5).isWidespreadFailure)
    cluster.report(at: 9, ["a": ["e"], "b": ["e"], "c": ["e"]])
    for seconds in [9, 11, 20, 38] { #expect(cluster.deadNodes(at: Double(seconds)).isEmpty) }
    // A node can be declared dead again one minute after it recovers.
    cluster.report(at: 40, ["a": [], "b": [], "c": []])
    cluster.report(at: 101, ["a": ["e"], "b": ["e"], "c": ["e"]])
    #expect(cluster.deadNodes(at: 102) == ["e"])
  }

  @Test func `A second failure that exceeds the one-third limit revokes the first decision`() {
    var cluster = Cluster("abcde")
    cluster.report(at: 1, ["a": ["e"], "b": ["e"], "c": ["e"], "d": ["e"]])
    #expect(cluster.deadNodes(at: 2) == ["e"])
    cluster.report(at: 3, ["a": ["d", "e"]])
    #expect(cluster.decide(at: 4) == .init(suspectedNodes: ["d", "e"], isWidespreadFailure: true))
  }

  @Test func `A flapping node is declared dead at most once a minute`() {
    var cluster = Cluster("abc")
    cluster.report(at: 1, ["a": ["c"], "b": ["c"]])
    #expect(cluster.deadNodes(at: 2) == ["c"])
    for start in stride(from: 5.0, to: 50, by: 10) {
      cluster.report(at: start, ["a": [], "b": []])
      cluster.report(at: start + 5, ["a": ["c"], "b": ["c"]])
      #expect(cluster.deadNodes(at: start + 8).isEmpty)
    }
    cluster.report(at: 60, ["a": [], "b": []])
    cluster.report(at: 119, ["a": ["c"], "b": ["c"]])
    #expect(cluster.deadNodes(at: 121).isEmpty)
    cluster.report(at: 130, ["a": [], "b": []])
    cluster.report(at: 191, ["a": ["c"], "b": ["c"]])
    #expect(cluster.deadNodes(at: 192) == ["c"])
  }

  @Test func `The confirmation delay restarts if the majority is briefly lost`() {
    var cluster = Cluster("abc")
    cluster.report(at: 1, ["a": ["c"], "b": ["c"]])
    cluster.report(at: 1.5, ["b": []])
    cluster.report(at: 1.7, ["b": ["c"]])
    #expect(cluster.deadNodes(at: 2.4).isEmpty)
    #expect(cluster.deadNodes(at: 2.5) == ["c"])
  }

  @Test func `Reports from before the controller started are ignored`() {
    var cluster = Cluster("abc", at: ["a": ["c"], "b": ["c"]])
    for seconds in [0, 1, 10] { #expect(cluster.decide(at: Double(seconds)) == .init()) }
    // Speaker `a` reports the node again, but the old report from `b` still does not count: `b` may have died long ago.
    cluster.report(at: 11, ["a": []])
    cluster.report(at: 12, ["a": ["c"]])
    #expect(cluster.deadNodes(at: 13).isEmpty)
  }

  @Test func `The stale report of a dead speaker is not counted`() {
    var cluster = Cluster("abcdefg")
    cluster.report(at: 1, ["b": ["e"]])
    cluster.report(at: 2, ["a": ["b"], "c": ["b"], "d": ["b"], "e": ["b"], "f": ["b"], "g": ["b"]])
    #expect(cluster.deadNodes(at: 3) == ["b"])
    // If the dead speaker's report counted, `e` would have four of seven votes.
    cluster.report(at: 4, ["a": ["b", "e"], "c": ["b", "e"], "d": ["b", "e"]])
    #expect(cluster.deadNodes(at: 5) == ["b"])
    cluster.report(at: 6, ["f": ["b", "e"]])
    #expect(cluster.deadNodes(at: 7) == ["b", "e"])
  }

  @Test func `Reports that are not renewed expire`() {
    var cluster = Cluster("abc")
    cluster.report(at: 1, ["a": ["c"]])
    // The second speaker agrees 30 seconds later, by which time the first may have died.
    cluster.report(at: 31.5, ["b": ["c"]])
    #expect(cluster.deadNodes(at: 33).isEmpty)
  }

  @Test func `Reports that arrive together after an API server outage are counted`() {
    var cluster = Cluster("abc")
    cluster.report(at: 300, ["a": ["c"], "b": ["c"]])
    #expect(cluster.deadNodes(at: 301) == ["c"])
  }

  @Test func `A node with a live kubelet is exempt while speakers keep reporting it as dead`() {
    var cluster = Cluster("abc")
    cluster.report(at: 1, ["a": ["c"], "b": ["c"]])
    #expect(cluster.deadNodes(at: 2) == ["c"])
    cluster.markAlive("c", at: 8)
    for seconds in [8, 9, 20] { #expect(cluster.deadNodes(at: Double(seconds)).isEmpty) }
    cluster.report(at: 200, ["a": ["c"], "b": ["c"]])
    #expect(cluster.deadNodes(at: 201).isEmpty)
  }

  @Test func `Controllers that start at different times never disagree about a live node`() {
    var (first, second) = (Cluster("abc"), Cluster("abc", at: ["a": ["c"]]))
    first.report(at: 1, ["a": ["c"]])
    for seconds in [1.5, 3] {
      #expect(first.deadNodes(at: seconds).isEmpty)
      #expect(second.deadNodes(at: seconds).isEmpty)
    }
    // The first controller counts both claims, but the second treats the older claim as stale. It is enough for one
    // controller to mark the Pods as not ready.
    first.report(at: 4, ["b": ["c"]])
    second.report(at: 4, ["b": ["c"]])
    #expect(first.deadNodes(at: 5) == ["c"])
    #expect(second.deadNodes(at: 5).isEmpty)
  }
}
