import Announcement
import BGP
import ClusterConfiguration
import Glibc
import NodeRules
import KubernetesAPI
import MetalLBAPI
import PathTracing
import ServiceAssignment
import Testing

@testable import FuzzTargets
@testable import MetalLBSpeaker

/// Passes every list that a tenant controls to the decision code of the controller and the speaker.
@Suite struct TenantListTests {
  enum List: Hashable, Sendable {
    case ports, sourceRanges, externalIPs, labels, selector, annotations, endpoints
    /// The largest product of addresses and ports that host rules cover.
    case externalIPsWithPorts
    case annotationValue(ServiceAnnotation)

    static let all: [Self] =
      [
        .ports, .sourceRanges, .externalIPs, .labels, .selector, .annotations, .endpoints,
        .externalIPsWithPorts,
      ] + ServiceAnnotation.allCases.map(Self.annotationValue)
  }

  /// The size limit of an object in etcd, and of an object's annotations.
  private static let objectSize = 1536 * 1024
  private static let annotationsSize = 256 * 1024

  private static func addresses(_ count: Int) -> [String] {
    (0..<count).map { "10.\($0 >> 16).\($0 >> 8 & 255).\($0 & 255)" }
  }

  private static func map(_ count: Int, prefix: String = "") -> [String: String] {
    Dictionary(uniqueKeysWithValues: (0..<count).map { (prefix + String($0, radix: 36), "") })
  }

  private static func ports(_ count: Int) -> [Service.Port] {
    (1...count).map { Service.Port(name: "p\($0)", port: $0) }
  }

  /// Fills a list up to the API server's limit. Each divisor is the stored size of one entry.
  private static func fill(_ list: List, _ service: inout Service, _ slice: inout EndpointSlice) {
    switch list {
    case .ports:
      service.spec?.ports = ports(65_535)
      service.metadata.annotations[ServiceAnnotation.allowSharedIP.key] = "key"
    case .sourceRanges:
      service.spec?.loadBalancerSourceRanges = addresses(objectSize / 16).map { "\($0)/32" }
    case .externalIPs: service.spec?.externalIPs = addresses(objectSize / 13)
    case .externalIPsWithPorts:
      service.spec?.externalIPs = addresses(10_000)
      service.spec?.ports = ports(PingPlanner.maximumPortCount)
    case .labels: service.metadata.labels = map(objectSize / 10)
    case .selector:
      service.spec?.selector = map(objectSize / 10)
      service.spec?.externalTrafficPolicy = .local
    case .annotations:
      service.metadata.annotations = map(annotationsSize / 14, prefix: "metallb.io/")
    case .annotationValue(let annotation):
      service.metadata.annotations[annotation.key] =
        "a/web=" + addresses(annotationsSize / 11).joined(separator: ",")
    case .endpoints:
      service.spec?.ports = ports(8)
      slice.ports = ports(20_000).reversed().map {
        .init(name: $0.name, port: $0.port, protocol: .tcp)
      }
      slice.endpoints = addresses(1000).map {
        .init(addresses: Array(repeating: $0, count: 100), nodeName: $0)
      }
    }
  }

  private static var threadCPUSeconds: Int {
    var time = timespec()
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
    return time.tv_sec
  }

  @Test(arguments: List.all)
  func `The largest list causes bounded work and affects no other Service`(list: List) throws {
    let original = ClusterObjects(ClusterObjects.example)
    var service = original.services[0]
    var slice = original.slices[0]
    Self.fill(list, &service, &slice)
    var objects = original
    objects.services[0] = service
    objects.slices.append(slice)
    let name = service.namespacedName
    let start = Self.threadCPUSeconds

    var convergence = ServiceConvergence(loadBalancerClass: nil)
    _ = convergence.configure(original.assessment, now: nil)
    convergence.adopt(objects.services, now: nil)
    #expect(convergence.converge(service, now: nil).events.count < 10)
    #expect(
      SpeakerHarness(objects).routes.map(\.prefix) == SpeakerHarness.example.routes.map(\.prefix))
    _ = EndpointProbe.sample(of: service, [slice], on: "node1")

    let snapshot = ServiceSnapshot(
      name, ServiceInfo(service), endpoints: UsableEndpoints([slice]),
      configuration: original.assessment.configuration)
    var hosted = try #require(
      PingService(
        CachedService(service).objects(with: []), snapshot, isAnnounced: true, node: "node1"))
    // In the worst case, this node announces every external IP for another Service.
    hosted.announcedAddresses = hosted.addresses
    var rules = PingPlanner()
    rules.update(hosted, of: name, now: .now)
    let elementCount = rules.plan(now: .now).values.reduce(0) { $0 + $1.count }
    #expect(elementCount < 100_000)

    // Quadratic work on any of these lists takes minutes.
    #expect(Self.threadCPUSeconds - start < 20)
  }
}
