import MembershipTransport
package import NetworkAddresses

/// The gossip options of a speaker.
package struct GossipOptions: Sendable, Hashable {
  /// A failure detection preset. Faster detection generates more traffic and is less tolerant of brief outages.
  package enum Profile: Sendable, Hashable {
    /// Memberlist's defaults, as used by upstream speakers. Detection takes about 6 seconds, or between 3 and 4 seconds
    /// with ``GossipOptions/usesKernelProbes``.
    case upstream
    /// Detection takes less than a second on a single switch, and costs about 7 small datagrams per second per node.
    /// A network outage of half a second can trigger a failover.
    case fast
  }

  /// `--ml-bindaddr`, `METALLB_ML_BIND_ADDR`: the address on which gossip listens.
  package var bindAddress: IPAddress
  /// `--ml-bindport`, `METALLB_ML_BIND_PORT`: the gossip port, which must be the same for all speakers.
  package var bindPort = MembershipConfiguration.defaultPort
  /// `--ml-secret-key-path`, `METALLB_ML_SECRET_KEY_PATH`: a directory that contains the file `secretkey`. If empty,
  /// gossip is unencrypted unless ``secret`` is set.
  package var secretDirectory = ""
  /// `METALLB_ML_SECRET_KEY`: the secret itself, as used by legacy ConfigMap-based releases. Ignored if a directory is
  /// set.
  package var secret = ""
  /// `--failover-detection`, `METALLB_FAILOVER_DETECTION`: the failure detection profile.
  package var profile = Profile.upstream
  /// Whether this speaker probes the kernels of silent nodes and answers on behalf of restarting speakers. This takes
  /// effect once all speakers enable it.
  package var usesKernelProbes = false
  /// `--ml-wan-config`: use memberlist's WAN profile instead of ``Profile/upstream``.
  package var usesWANProfile = false
  /// The path of an optional file that sets all memberlist parameters.
  package var tuningPath = "/etc/metallb/memberlist/config.json"

  package init(bindAddress: IPAddress) {
    self.bindAddress = bindAddress
  }
}
