import NIOCore
import Testing

@testable import MetalLBSpeaker

@Suite struct AbsentProxyTests {
  @Test(.timeLimit(.minutes(1))) func `A request to a closed port fails without any retries`() async
  {
    #expect(await KubeProxyClient.get("http://127.0.0.1:1/metrics", timeout: .hours(1)) == nil)
  }
}
