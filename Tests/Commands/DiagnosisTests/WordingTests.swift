import ClusterConfiguration
import KubernetesAPI
import MetalLBAPI
import Testing

@testable import ClusterModel
@testable import Diagnosis
@testable import Reports

/// Tests that replacing the messages of MetalLB's components changes no verdict.
@Suite struct WordingTests {
  @Test(arguments: ExplainCase.all)
  func `The checks of a Service do not depend on messages`(testCase: ExplainCase) throws {
    var cluster = testCase.cluster
    cluster.configurationStates = try reworded(cluster.configurationStates)
    cluster.metalLB = try cluster.metalLB.map(reworded)
    cluster.events = try reworded(cluster.events)
    var probeReport = testCase.probeReport
    probeReport.responses = try reworded(probeReport.responses)
    let expected = testCase.cluster.explain(testCase.probeReport).checks
    let checks = cluster.explain(probeReport).checks
    #expect(checks.map(\.state) == expected.map(\.state))
    #expect(checks.map(\.reason) == expected.map(\.reason))
    #expect(checks.map(\.advice.fixes) == expected.map(\.advice.fixes))
  }

  @Test(arguments: InstallationProblemTests.scenarios)
  func `The problems of an installation do not depend on messages`(
    scenario: InstallationProblemTests.Scenario
  ) {
    var changed = scenario
    changed.injectProblem = { cluster in
      scenario.injectProblem(&cluster)
      do {
        cluster.configurationStates = .found(try reworded(cluster.configurationStates.items))
        cluster.metalLB = try cluster.metalLB.map(reworded)
      } catch {
        Issue.record(error)
      }
    }
    #expect(changed.report.problems.map(\.reason) == [scenario.expectedReason])
    #expect(changed.report.result == scenario.expectedResult)
  }

  @Test func `A problem that the command finds itself is not repeated in other words`() throws {
    var shop = ShopCluster()
    shop.pools += [
      ShopCluster.pool("invalid", ["none"]), ShopCluster.pool("overlap", ["192.0.2.0/29"]),
    ]
    let expected = reasons(in: shop)
    let assessment = shop.snapshot.assessment
    var status = ConfigurationState.Status(result: .invalid)
    status.problems = ConfigurationState.Problem.entries(
      errors: assessment.problems, warnings: assessment.warnings)
    try #require(status.problems != nil)
    shop.configurationStates = [
      ConfigurationState(metadata: ObjectMeta(name: "controller"), status: try reworded(status))
    ]
    #expect(reasons(in: shop) == expected)
  }

  @Test func `Unknown reasons and messages without entries are shown as they are`() {
    var later = ConfigurationState.Status()
    later.problems = [
      .init("Notice", reason: "Later", source: .init(kind: "New", name: "a"), message: "a")
    ]
    let upstream = ConfigurationState.Status(result: .invalid, errorSummary: "b")
    let states = [later, upstream].map { ConfigurationState(metadata: ObjectMeta(), status: $0) }
    let problems = ReportedProblem.all(in: states, except: [], []).map(\.problem)
    #expect(problems.map(\.message) == ["a", "b"])
    #expect(problems.map(\.isError) == [false, true])
  }

  @Test func `The entries are bounded, and a repeated warning does not displace others`() throws {
    let object = ConfigurationObject(ShopCluster.l2Advertisement("gold"))
    let warnings = ConfigurationWarning.Reason.allCases.flatMap {
      repeatElement(ConfigurationWarning(object: object, reason: $0, ""), count: 200)
    }
    let entries = try #require(ConfigurationState.Problem.entries(errors: [], warnings: warnings))
    #expect(entries.count == 128)
    #expect(Set(entries.map(\.reason)).count == 4)
  }

  private func reasons(in shop: ShopCluster) -> [FindingReason?] {
    StatusReport(shop.snapshot, inventory: ServiceInventory([shop.service], in: shop.snapshot))
      .problems.map(\.reason)
  }
}

/// Returns the value with a different text in each of its messages.
private func reworded<Value: Codable>(_ value: Value) throws -> Value {
  let textKeys = ["message", "errorSummary", "explanation", "bfdError", EventAnnotation.cause]
  var count = 0
  func reword(_ json: JSONValue) -> JSONValue {
    if let elements = json.arrayValue { return .array(elements.map(reword)) }
    guard case .object(let members) = json else { return json }
    var result = json
    for (key, member) in members {
      count += 1
      result[key] = textKeys.contains(key) ? .string("text \(count)") : reword(member)
    }
    return result
  }
  return try reword(JSONValue(encoding: value)).decode(Value.self)
}
