import Testing

@testable import LabCluster

@Suite struct FaultTests {
  private static let updateRequest = request("PUT", "apis/apps/v1/namespaces/ns/deployments/d")

  private static func request(_ method: String, _ target: String) -> RequestAttributes {
    RequestAttributes(method: method, target: target, token: nil)
  }

  @Test(
    arguments: [
      ("GET", "api/v1/pods?limit=500", "list  pods"),
      ("GET", "api/v1/namespaces/ns/pods?limit=500&continue=abc", "list ns pods, a page"),
      ("GET", "api/v1/namespaces/ns/pods?watch=true&resourceVersion=7", "watch ns pods"),
      ("GET", "api/v1/namespaces/ns/pods/web/log", "get ns pods/log"),
      ("POST", "api/v1/namespaces", "create  namespaces"),
      ("PUT", "api/v1/namespaces/ns/finalize", "update  namespaces/finalize"),
      ("DELETE", "api/v1/namespaces/ns", "delete  namespaces"),
      ("DELETE", "api/v1/namespaces/ns/services", "deletecollection ns services"),
      ("PATCH", "api/v1/namespaces/ns/services/status/status", "patch ns services/status"),
      ("PUT", "apis/apps/v1/namespaces/ns/deployments/d/scale", "update ns deployments.apps/scale"),
      ("GET", "apis/apps/v1", "discover "), ("GET", "version", " "), ("GET", "", " "),
    ])
  func `A request is parsed into its authorization attributes`(
    method: String, target: String, expected: String
  ) {
    let request = Self.request(method, target)
    let group = request.group.isEmpty ? "" : ".\(request.group)"
    let subresource = request.subresource.isEmpty ? "" : "/\(request.subresource)"
    let page = request.isContinuation ? ", a page" : ""
    let text = request.verb + " " + request.namespace
    #expect(
      text + (request.resource.isEmpty ? "" : " \(request.resource)\(group)\(subresource)\(page)")
        == expected)
  }

  @Test func `A service account is identified by its token`() {
    // {"sub":"system:serviceaccount:ns:web?"}: the last character requires the base64url alphabet.
    let token = "e30.eyJzdWIiOiJzeXN0ZW06c2VydmljZWFjY291bnQ6bnM6d2ViPyJ9.x"
    for (token, user) in [(token, "system:serviceaccount:ns:web?"), ("a.b", ""), ("..", "")] {
      #expect(RequestAttributes(method: "GET", target: "api/v1/pods", token: token).user == user)
    }
  }

  @Test(
    arguments: [
      (.init(), true), (.init(verbs: ["update"]), true), (.init(verbs: ["create"]), false),
      (.init(resources: ["deployments"]), true), (.init(resources: ["deployments.apps"]), true),
      (.init(resources: ["deployments.extensions"]), false),
      (.init(resources: ["deployments/status"]), false), (.init(namespaces: ["ns"]), true),
      (.init(namespaces: ["other"]), false), (.init(users: ["somebody"]), false),
    ] as [(Fault.Match, Bool)])
  func `A fault applies to requests that match all of its lists`(match: Fault.Match, matches: Bool)
  {
    #expect(Fault(.reset(), match).applies(to: Self.updateRequest) == matches)
  }

  @Test func `Some effects have default verbs`() {
    func matches(_ effect: Fault.Effect, _ method: String, _ query: String = "") -> Bool {
      Fault(effect).applies(to: Self.request(method, "api/v1/pods\(query)"))
    }
    #expect(matches(.conflict, "PATCH") && !matches(.conflict, "POST"))
    #expect(matches(.closeWatch(), "GET", "?watch=1") && !matches(.closeWatch(), "GET"))
    #expect(matches(.gone, "GET", "?watch=1") && !matches(.gone, "GET"))
    #expect(matches(.gone, "GET", "?continue=a"))
  }

  private func affectedRequests(_ schedule: Fault.Schedule, outOf requests: Int) -> [Int] {
    let faults = FaultInjector()
    _ = faults.inject(Fault(.reset(), .init(), schedule))
    return (1...requests).filter { _ in
      faults.outcome(for: Self.updateRequest).responseEffect != nil
    }
  }

  @Test func `A schedule determines which requests are affected`() {
    #expect(affectedRequests(.init(), outOf: 3) == [1, 2, 3])
    #expect(affectedRequests(.init(every: 2), outOf: 6) == [2, 4, 6])
    #expect(affectedRequests(.init(after: 2, every: 2), outOf: 6) == [4, 6])
    #expect(affectedRequests(.init(count: 2), outOf: 6) == [1, 2])
    #expect(affectedRequests(.init(probability: 0), outOf: 6) == [])
    let some = Fault.Schedule(probability: 0.3, seed: 11)
    #expect(affectedRequests(some, outOf: 1000) == affectedRequests(some, outOf: 1000))
    #expect(250..<350 ~= affectedRequests(some, outOf: 1000).count)
  }

  @Test func `Delays add up, and the first effect that determines the response wins`() {
    let faults = FaultInjector()
    _ = faults.inject(Fault(.latency(.milliseconds(2))))
    let conflict = faults.inject(Fault(.conflict, .init(), .init(count: 1)))
    _ = faults.inject(Fault(.status(500)))
    _ = faults.inject(Fault(.latency(.milliseconds(3))))
    _ = faults.inject(Fault(.latency(.milliseconds(4), afterProcessing: true)))
    let first = faults.outcome(for: Self.updateRequest)
    #expect(first.delay == .milliseconds(5) && first.responseDelay == .milliseconds(4))
    #expect(first.responseEffect == .conflict)
    #expect(faults.outcome(for: Self.updateRequest).responseEffect == .status(500))
    #expect(faults.remove(conflict) == FaultCounts(matched: 2, affected: 1))
    #expect(faults.remove(conflict) == FaultCounts())
  }
}
