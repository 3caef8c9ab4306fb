package import NetworkAddresses
private import Glibc
private import Subprocess

/// Real networks on one machine, built from network namespaces and veth pairs. End-to-end tests and `metallb-lab` run
/// in a lab.
///
/// `withLab` creates a lab and removes it completely at the end, even if the body throws or its task is canceled. If
/// this process is killed, a separate cleanup process (the guardian) removes the lab. Everything that a lab creates is
/// named after the lab, so labs never conflict.
///
/// Labs do not use VLAN, bond or VRF devices, or traffic shaping, because many kernels lack them. Packet loss is
/// simulated with nftables.
package actor Lab {
  /// A name that is unique on this machine, such as `mlab-3f2a`. It is also the name prefix of the interfaces that
  /// the lab creates on the host.
  package nonisolated let name: String
  /// The directory for the lab's files. Only root can list its contents.
  package nonisolated let directory: String
  package nonisolated let journal: LabJournal

  private let baseDirectory: String
  private var interfaceCount = 0

  init(name: String, baseDirectory: String) throws(LabError) {
    self.name = name
    self.baseDirectory = baseDirectory
    directory = "\(baseDirectory)/\(name)"
    journal = LabJournal(path: "\(baseDirectory)/\(name)\(LabJournal.suffix)")
    try LabFiles.makeDirectory(baseDirectory)
    let process = getpid()
    try journal.append(
      .process(id: process, startTime: LabJournal.startTime(ofProcess: process) ?? 0))
    try journal.append(.directory(directory))
    try LabFiles.makeDirectory(directory)
    try LabFiles.changeMode(of: directory, to: 0o711)
  }

  /// Creates a namespace whose loopback interface is up.
  ///
  /// - Parameter label: A name that consists of letters, digits and dashes.
  package func addNamespace(_ label: String) async throws -> LabNamespace {
    guard !label.isEmpty, label.utf8.count <= 64, label.utf8.allSatisfy(\.isNameByte) else {
      throw LabError.invalidName(label)
    }
    let namespace = LabNamespace(name: "\(name)-\(label)", label: label)
    try journal.append(.namespace(namespace.name))
    try await CommandRunner.run(["ip", "netns", "add", namespace.name])
    try await namespace.ip(["link set dev lo up"])
    return namespace
  }

  /// Connects two namespaces with a veth pair and brings both ends up. Returns once both ends have carrier.
  package func connect(_ left: LinkEnd, _ right: LinkEnd) async throws {
    try left.validate()
    try right.validate()
    try await left.namespace.ip(
      [
        "link add name \(left.interface) \(left.macAddressArgument)type veth "
          + "peer name \(right.interface) \(right.macAddressArgument)"
          + "netns \(right.namespace.name)"
      ] + left.setupCommands)
    try await right.namespace.ip(right.setupCommands)
    try await left.waitForCarrier()
    try await right.waitForCarrier()
  }

  /// Connects a lab namespace to this process's network namespace, so that the host can reach the lab network.
  /// Returns the name of the host-side interface.
  package func connectHost(_ end: LinkEnd, address: LabAddress) async throws -> String {
    try end.validate()
    let interface = "\(name)-\(interfaceCount)"
    interfaceCount += 1
    try journal.append(.interface(interface))
    try await CommandRunner.run(
      ["ip", "-batch", "-"],
      input: """
        link add name \(interface) type veth peer name \(end.interface) netns \(end.namespace.name)
        \(LabNamespace.addAddressCommand(address, to: interface))
        link set dev \(interface) up

        """)
    try await end.namespace.ip(end.setupCommands)
    try await end.waitForCarrier()
    return interface
  }

  /// Creates a learning bridge without spanning tree or multicast snooping.
  package func addBridge(_ bridge: String, in namespace: LabNamespace) async throws {
    try await namespace.ip([
      "link add name \(bridge) type bridge stp_state 0 mcast_snooping 0 forward_delay 0",
      "link set dev \(bridge) up",
    ])
  }

  /// Reserves a machine-wide resource, such as a network number, for the lifetime of this lab. Returns false if
  /// another lab has reserved it.
  ///
  /// A reservation is a symbolic link that is named after the resource and points to the lab's name. Creating the
  /// link is atomic, so only one lab can succeed.
  package func reserve(_ resource: String) throws(LabError) -> Bool {
    guard !resource.isEmpty, resource.utf8.allSatisfy(\.isNameByte) else {
      throw .invalidName(resource)
    }
    let path = "\(baseDirectory)/\(resource).reserved"
    if let holder = LabFiles.target(ofLink: path), holder != name,
      !LabFiles.exists("\(baseDirectory)/\(holder)\(LabJournal.suffix)")
    {
      try LabFiles.remove(path)  // A stale reservation from a lab that no longer exists.
    }
    guard try LabFiles.linkIfAbsent(path, to: name) else { return false }
    try journal.append(.directory(path))
    return true
  }

  /// Removes everything that is recorded in the lab's journal.
  package func tearDown() async throws { try await journal.cleanUp() }
}

/// One end of a link: an interface to create in a namespace.
package struct LinkEnd: Sendable, Hashable {
  package var namespace: LabNamespace
  /// The interface name, which the kernel limits to 15 bytes.
  package var interface: String
  package var addresses: [LabAddress]
  /// The MAC address. If nil, the kernel chooses a random address.
  package var macAddress: MACAddress?
  /// The bridge to attach the interface to. The bridge must be in the same namespace.
  package var bridge: String?

  package init(
    _ namespace: LabNamespace, _ interface: String, addresses: [LabAddress] = [],
    macAddress: MACAddress? = nil, bridge: String? = nil
  ) {
    self.namespace = namespace
    self.interface = interface
    self.addresses = addresses
    self.macAddress = macAddress
    self.bridge = bridge
  }

  func validate() throws(LabError) {
    guard 1...15 ~= interface.utf8.count, interface.utf8.allSatisfy(\.isNameByte) else {
      throw .invalidName(interface)
    }
  }

  /// Waits until the interface has carrier. If links change often, the kernel can take up to a second to notify
  /// bridges and sockets that the link is up. Frames sent before then are lost.
  func waitForCarrier() async throws {
    while try await !namespace.linkDescription(of: interface).contains("state UP") {
      try await Task.sleep(for: .milliseconds(5))
    }
  }

  var macAddressArgument: String { macAddress.map { "address \($0) " } ?? "" }

  var setupCommands: [String] {
    (bridge.map { ["link set dev \(interface) master \($0)"] } ?? [])
      + addresses.map { LabNamespace.addAddressCommand($0, to: interface) }
      + ["link set dev \(interface) up"]
  }
}

extension UInt8 {
  /// Whether the byte is an ASCII letter, a digit, a dash, a dot or an underscore.
  var isNameByte: Bool {
    switch self {
    case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
      UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "."),
      UInt8(ascii: "_"):
      true
    default: false
    }
  }
}

/// Creates a lab for the duration of `body`. Throws `LabError.notPrivileged` or `.missingTools` if this machine cannot
/// run a lab. Call `LabRequirements.unmetRequirement()` to check in advance.
///
/// Everything that the lab created has been removed when this function returns or throws. If this process dies first,
/// the cleanup is done by the lab's guardian, a shell that waits for end of file on its standard input.
@discardableResult
package func withLab<Value: Sendable>(
  _ body: (Lab) async throws -> Value
) async throws -> Value {
  if let unmetRequirement = LabRequirements.unmetRequirement() { throw unmetRequirement }
  let name = "mlab-\(String(UInt16.random(in: 0x1000...UInt16.max), radix: 16))"
  let lab = try Lab(name: name, baseDirectory: LabJournal.defaultDirectory)
  var options = PlatformOptions()
  options.createSession = true
  // Canceling this task sends SIGTERM to the guardian process, which ignores it and exits after the lab's teardown.
  options.teardownSequence = [.gracefulShutDown(allowedDurationToNextStep: .seconds(60))]
  // Ignore SIGPIPE, which would terminate this process if a child process exited before reading its input.
  signal(SIGPIPE, SIG_IGN)
  let outcome = try await Subprocess.run(
    .name("sh"), arguments: ["-c", LabJournal.guardianScript, "sh", lab.journal.path],
    platformOptions: options, input: .inputWriter, output: .discarded, error: .discarded
  ) { guardian in
    let result: Result<Value, any Error>
    do { result = .success(try await body(lab)) } catch { result = .failure(error) }
    // Use a separate task so that cancellation cannot interrupt the teardown.
    let removal = await Task { try await lab.tearDown() }.result
    _ = try? await guardian.standardInputWriter.write("done\n")
    try? await guardian.standardInputWriter.finish()
    return result.flatMap { value in removal.map { value } }
  }
  return try outcome.closureResult.get()
}
