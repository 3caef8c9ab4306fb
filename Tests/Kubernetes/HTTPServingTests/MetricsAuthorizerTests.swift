import ManualTime
import Synchronization
import Testing
import Timekeeping

@testable import HTTPServing

@Suite struct MetricsAuthorizerTests {
  @Test func `Caches decisions for a limited time and does not cache failures`() async {
    let clock = ManualClock()
    let reviewedTokens = Mutex<[String]>([])
    let authorizer = MetricsAuthorizer(time: TimeSource(clock: clock)) { token in
      reviewedTokens.withLock { $0.append(token) }
      switch token {
      case "good": return .allowed
      case "poor": return .denied
      default: throw CancellationError()
      }
    }
    let authorize = { (token: String) in
      let before = reviewedTokens.withLock { $0.count }
      _ = await authorizer.decide(authorization: "Bearer \(token)")
      return reviewedTokens.withLock { $0.count } - before
    }
    #expect(await authorize("good") == 1)
    #expect(await authorize("good") == 0)
    #expect(await authorize("poor") == 1)
    #expect(await authorize("poor") == 0)
    #expect(await authorize("broken") == 1)
    #expect(await authorize("broken") == 1)
    clock.advance(by: .seconds(11))
    #expect(await authorize("poor") == 1)
    #expect(await authorize("good") == 0)
    clock.advance(by: .seconds(50))
    #expect(await authorize("good") == 1)
  }

  @Test func `A flood of tokens does not grow the cache without bound`() async {
    let reviewedTokens = Mutex(0)
    let authorizer = MetricsAuthorizer { _ in
      reviewedTokens.withLock { $0 += 1 }
      return .unauthenticated
    }
    for number in 0..<2_000 {
      _ = await authorizer.decide(authorization: "Bearer t\(number)")
    }
    #expect(reviewedTokens.withLock { $0 } == 2_000)
    #expect(authorizer.cacheEntryCount <= 256)
  }

  @Test(arguments: ["", "Bearer", "Bearer ", "Bearer a b", "good", "Basic Zm9v"])
  func `Malformed credentials never reach the API server`(authorization: String) async {
    let authorizer = MetricsAuthorizer { _ in
      Issue.record("asked for \(authorization)")
      return .allowed
    }
    guard case .unauthenticated = await authorizer.decide(authorization: authorization) else {
      Issue.record("accepted \(authorization)")
      return
    }
  }
}
