import ArgumentParser
import MetalLBAPI
import MetalLBSpeaker
import NetworkAddresses

/// The options for gossip between speakers.
struct GossipArguments: ParsableArguments {
  @Option(
    name: .customLong("ml-bindaddr"),
    help: .init(
      """
      IP address for memberlist gossip. Defaults to $METALLB_ML_BIND_ADDR. If empty, gossip is \
      disabled, and failover relies on Node and Pod readiness.
      """,
      valueName: "address"))
  var bindAddress = environment("METALLB_ML_BIND_ADDR")

  @Option(
    name: .customLong("ml-bindport"),
    help: .init(
      "TCP and UDP port for gossip. Defaults to $METALLB_ML_BIND_PORT, or 7946.",
      valueName: "port"))
  var bindPort = environment("METALLB_ML_BIND_PORT")

  @Option(
    name: .customLong("ml-secret-key-path"),
    help: .init(
      """
      Directory that contains the gossip encryption key in a file named 'secretkey'. Additional keys \
      (secretkey.1, secretkey.2, ...) are for key rotation, and are used only with speakers that encrypt with them. \
      Defaults to $METALLB_ML_SECRET_KEY_PATH.
      """,
      valueName: "directory"))
  var secretDirectory = environment("METALLB_ML_SECRET_KEY_PATH")

  @Option(
    name: .customLong("failover-detection"),
    help: .init(
      """
      Speed of failure detection. 'Standard' tolerates 3 seconds of silence and detects a failed node \
      within 4 seconds. 'Fast' detects a failed node within a second, but also moves addresses after a \
      brief network outage. 'GossipOnly' uses only the default memberlist timing. Defaults to \
      $METALLB_FAILOVER_DETECTION, or 'Standard'.
      """,
      valueName: "mode")
  )
  var detection = environment(ExtensionVariable.detection)

  @Flag(
    name: .customLong("ml-wan-config"),
    help: "Use the memberlist WAN timing, for high-latency links between nodes.")
  var isWAN = false

  /// The validated gossip options, or nil if gossip is disabled.
  var options: GossipOptions? {
    get throws {
      guard !bindAddress.isEmpty else { return nil }
      guard let address = IPAddress(bindAddress) else {
        throw ValidationError("--ml-bindaddr must be an IP address, got '\(bindAddress)'.")
      }
      var options = GossipOptions(bindAddress: address)
      if !bindPort.isEmpty {
        guard let port = UInt16(bindPort), port > 0 else {
          throw ValidationError("--ml-bindport must be a port from 1 to 65535, got '\(bindPort)'.")
        }
        options.bindPort = port
      }
      let mode = detection.isEmpty ? .standard : MetalLBAPI.MetalLB.Detection(rawValue: detection)
      guard mode.isKnown else {
        throw ValidationError(
          "--failover-detection must be Standard, Fast or GossipOnly, got '\(detection)'.")
      }
      options.profile = mode == .fast ? .fast : .upstream
      // Kernel probes are disabled with WAN timing, because distant nodes may respond slowly.
      options.usesKernelProbes = mode != .gossipOnly && !isWAN
      options.secretDirectory = secretDirectory
      options.secret = environment("METALLB_ML_SECRET_KEY")
      options.usesWANProfile = isWAN
      return options
    }
  }
}
