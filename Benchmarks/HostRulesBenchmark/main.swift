import Glibc
import NodeRules
import KubernetesAPI
import LinuxNetwork
import MetalLBSpeaker
import NamespaceTesting
import NetworkAddresses

// Measures the overhead of a node's nftables host rules: the time per change, and the time per forwarded packet. The
// arguments are the number of addresses (default 10000) and the number of paired runs (default 10).

let count = CommandLine.arguments.dropFirst().first.flatMap { Int($0) } ?? 10_000
let runs = CommandLine.arguments.dropFirst(2).first.flatMap { Int($0) } ?? 10
let packets = 200_000

/// Returns a Service with a dedicated address, two ports, and endpoints.
func service(_ number: Int) -> PingService {
  let address = IPAddress.v4(IPv4Address(rawValue: 0x0a63_0000 + UInt32(number)))
  return PingService(
    addresses: [address], announcedAddresses: [address],
    ports: [HostPort(.tcp, 80), HostPort(.udp, 53)])
}

func serviceName(_ number: Int) -> NamespacedName {
  NamespacedName(namespace: "shop", name: "web-\(number)")
}

/// Sends datagrams to a host behind the node. On a veth link, the node forwards each datagram before the call returns.
func measureForwarding(from client: TestNamespace) async throws -> Duration {
  try await NetworkThread.run(name: "client", in: client.networkNamespace) {
    let socket = socket(AF_INET, Int32(SOCK_DGRAM.rawValue), 0)
    defer { close(socket) }
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_port = UInt16(9).bigEndian
    inet_pton(AF_INET, "10.0.2.2", &address.sin_addr)
    let status = withUnsafePointer(to: address) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        connect(socket, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
      }
    }
    guard status == 0 else { throw TestProcess.Failure(description: "cannot reach 10.0.2.2") }
    let payload = [UInt8](repeating: 0, count: 100)
    return ContinuousClock().measure {
      for _ in 0..<packets { _ = Glibc.send(socket, payload, payload.count, 0) }
    }
  }
}

/// Makes the node's table match the entries, and returns the time that this takes. Nil removes the table.
func measureWrite(
  _ entries: [IPAddress: Set<PingElement>]?,
  with writer: inout TableWriter<IPAddress, Set<PingElement>>,
  in node: TestNamespace
) async throws -> Duration {
  let duration: Duration
  (writer, duration) = try await NetworkThread.run(name: "node", in: node.networkNamespace) {
    [writer] in
    var (writer, report) = (writer, WriteReport())
    let socket = try NetfilterSocket()
    let duration = try ContinuousClock().measure {
      try writer.write(PingTable().table(for: entries), through: socket, now: .now, report: &report)
    }
    return (writer, duration)
  }
  return duration
}

extension Duration {
  var inMilliseconds: String {
    let microseconds = Int(self / .microseconds(1))
    return "\(microseconds / 1000).\(String(microseconds % 1000 + 1000).dropFirst()) ms"
  }
}

try await TestNamespace.with(3) { namespaces in
  let (client, node, server) = (namespaces[0], namespaces[1], namespaces[2])
  for (index, (host, network)) in [(client, 1), (server, 2)].enumerated() {
    try await TestNamespace.connect(
      (host, "eth0", "02:00:00:00:00:0\(network)"),
      (node, "eth\(index)", "02:00:00:00:01:0\(network)"))
    try await host.ip("addr", "add", "10.0.\(network).2/24", "dev", "eth0")
    try await node.ip("addr", "add", "10.0.\(network).1/24", "dev", "eth\(index)")
    try await host.ip("route", "add", "default", "via", "10.0.\(network).1")
  }
  try await node.run("sysctl", "-qw", "net.ipv4.ip_forward=1")
  // Add a NAT rule, as kube-proxy does, so that the kernel tracks all connections.
  try await node.run(
    "nft",
    "table ip proxy { chain services { type nat hook prerouting priority dstnat; tcp dport 1 dnat to 10.0.2.2; }; }"
  )

  var (rules, writer) = (PingPlanner(), TableWriter<IPAddress, Set<PingElement>>())
  let now = ContinuousClock.now
  for number in 0..<count { rules.update(service(number), of: serviceName(number), now: now) }
  let whole = rules.plan(now: now)
  print(
    "write the full table with \(count) addresses: \(try await measureWrite(whole, with: &writer, in: node).inMilliseconds)"
  )

  var changes: [Duration] = []
  for number in count..<count + 100 {
    let begin = ContinuousClock.now
    rules.update(service(number), of: serviceName(number), now: now)
    let entries = rules.plan(now: now)
    let planned = ContinuousClock.now - begin
    changes.append(planned + (try await measureWrite(entries, with: &writer, in: node)))
  }
  changes.sort()
  print("add one address: p50 \(changes[50].inMilliseconds), p99 \(changes[98].inMilliseconds)")

  var differences: [Double] = []
  for _ in 0..<runs {
    _ = try await measureWrite(nil, with: &writer, in: node)
    let without = try await measureForwarding(from: client)
    _ = try await measureWrite(whole, with: &writer, in: node)
    let with = try await measureForwarding(from: client)
    differences.append((with / without - 1) * 100)
    print(
      "\(packets) packets: \(without.inMilliseconds) without host rules, \(with.inMilliseconds) with host rules"
    )
  }
  differences.sort()
  let texts = [differences[0], differences[runs / 2], differences[runs - 1]].map {
    "\(($0 * 10).rounded() / 10) %"
  }
  print("overhead: median \(texts[1]), range \(texts[0]) to \(texts[2])")
}
