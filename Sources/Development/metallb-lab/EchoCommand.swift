import ArgumentParser
import Glibc
import KubernetesClient
import LabScenarios
import Logging
import ServiceLifecycle
import UnixSignals

/// The entry point of the echo image, which is the workload behind the Services in a lab.
struct EchoCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "echo",
    abstract: "Run the HTTP server that the lab uses as a test workload.",
    discussion: """
      Each response contains the name of the Pod (from POD_NAME or HOSTNAME), the name of the node (if NODE_NAME is set), and \
      the address of the client.
      """)

  @Option(
    help: .init(
      "The address to listen on. The default accepts IPv4 and IPv6.", valueName: "address"))
  var host = "::"

  @Option(help: .init("The TCP port to listen on.", valueName: "number"))
  var port = 8080

  func run() async throws {
    raiseOpenFileLimit()
    var logger = Logger(label: "echo")
    logger.logLevel = .warning
    let environment = processEnvironment()
    let server = EchoServer(
      host: host, port: port, node: environment["NODE_NAME"],
      pod: environment["POD_NAME"] ?? environment["HOSTNAME"] ?? "unknown", logger: logger)
    var configuration = ServiceGroupConfiguration(
      services: [server], gracefulShutdownSignals: [.sigterm, .sigint], logger: logger)
    configuration.maximumGracefulShutdownDuration = .seconds(1)
    try await ServiceGroup(configuration: configuration).run()
  }

  /// Raises the soft limit on open files, because load tests open more than the default of 1,024 connections.
  private func raiseOpenFileLimit() {
    let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
    var limit = rlimit()
    guard getrlimit(resource, &limit) == 0 else { return }
    limit.rlim_cur = limit.rlim_max
    _ = setrlimit(resource, &limit)
  }
}
