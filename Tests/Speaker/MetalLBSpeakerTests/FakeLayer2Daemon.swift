import Layer2
import NetworkAddresses
import Synchronization
import Timekeeping

@testable import Layer2Transport
@testable import MetalLBSpeaker

/// A fake backend that records what should be announced instead of sending packets.
final class FakeLayer2Daemon: Layer2Backend {
  struct State: Equatable {
    var announcedAddresses: [IPAddress: NameSelection] = [:]
    /// The number of times that each address was withdrawn.
    var withdrawalCounts: [IPAddress: Int] = [:]
    /// The options with which each address was last announced.
    var options: [IPAddress: AddressOptions] = [:]
    var transferCounts: [IPAddress: Int] = [:]
    var watchedAddresses: Set<IPAddress> = []
    /// The addresses that this node answers for while their owner's speaker is down, mapped to the owner's MAC
    /// addresses.
    var assistedAddresses: [IPAddress: [String: MACAddress]] = [:]
    var defenseCounts: [IPAddress: Int] = [:]
    var peers = Layer2Peers()
    /// The addresses that have been among the peers at any time.
    var pastPeerAddresses: Set<IPAddress> = []
    /// The link probes that users requested.
    var probeRequests: [LinkProbeRequest] = []
    var isStopped = false

    /// Whether no operation has been performed on any address.
    var isUntouched: Bool {
      var untouched = State()
      untouched.peers = peers
      untouched.pastPeerAddresses = pastPeerAddresses
      return self == untouched
    }
  }

  struct TimeoutError: Error, CustomStringConvertible {
    var state: State
    var description: String { "timed out in state \(state)" }
  }

  private struct Waiter {
    var predicate: @Sendable (State) -> Bool
    var continuation: AsyncStream<Void>.Continuation
  }

  let interfaceChanges: AsyncStream<[InterfaceStatus]>
  private let interfaceContinuation: AsyncStream<[InterfaceStatus]>.Continuation
  private let shutdownSignal = AsyncStream<Void>.makeStream()
  let events: AsyncStream<AddressEvent>
  private let eventContinuation: AsyncStream<AddressEvent>.Continuation
  /// Whether probes and transfers complete immediately, as on a link without other hosts.
  private let completesImmediately: Bool
  private let interfaceStatuses: Mutex<[InterfaceStatus]>
  private let storedKernelAddresses = Mutex(KernelAddresses())
  private let state = Mutex(State())
  private let waiters = Mutex<[Waiter]>([])

  /// - Parameter interfaces: The names of the interfaces, or nil if the kernel has yet to report them.
  init(interfaces: [String]? = ["eth0"], completesImmediately: Bool = true) {
    self.completesImmediately = completesImmediately
    (events, eventContinuation) = AsyncStream.makeStream()
    (interfaceChanges, interfaceContinuation) = AsyncStream.makeStream()
    interfaceStatuses = Mutex([])
    if let interfaces { setInterfaces(interfaces) }
  }

  func setInterfaces(_ names: [String]) {
    setInterfaces(
      names.enumerated().map { index, name in
        ResponderInterface(index: Int32(index + 1), name: name, macAddress: .zero)
      }.map { InterfaceStatus(index: $0.index, name: $0.name, usability: .usable($0)) })
  }

  func setInterfaces(_ statuses: [InterfaceStatus]) {
    interfaceStatuses.withLock { $0 = statuses }
    interfaceContinuation.yield(statuses)
  }

  var interfaces: [InterfaceStatus] { interfaceStatuses.withLock { $0 } }

  var kernelAddresses: KernelAddresses {
    get { storedKernelAddresses.withLock { $0 } }
    set {
      storedKernelAddresses.withLock { $0 = newValue }
      interfaceContinuation.yield(interfaces)
    }
  }

  var current: State { state.withLock { $0 } }

  func perform(_ command: Layer2Command) {
    switch command {
    case .announce(let address, let interfaces, let options):
      announce(address, interfaces: interfaces, options: options)
    case .probeEarly: break
    case .withdraw(let address):
      updateState {
        $0.announcedAddresses[address] = nil
        $0.watchedAddresses.remove(address)
        $0.assistedAddresses[address] = nil
        $0.withdrawalCounts[address, default: 0] += 1
      }
    case .transfer(let address, _):
      updateState {
        $0.announcedAddresses[address] = nil
        $0.transferCounts[address, default: 0] += 1
      }
      if completesImmediately { report(.transferred(address, to: nil)) }
    case .watch(let address, _):
      updateState {
        $0.announcedAddresses[address] = nil
        $0.watchedAddresses.insert(address)
      }
    case .defend(let address), .reannounce(let address):
      updateState { $0.defenseCounts[address, default: 0] += 1 }
    case .respond(let address, _, let owner): updateState { $0.assistedAddresses[address] = owner }
    case .stopRespondingForOwner(let address, _):
      updateState { $0.assistedAddresses[address] = nil }
    }
  }

  private func announce(_ address: IPAddress, interfaces: NameSelection, options: AddressOptions) {
    let wasProbed = current.options[address]?.probesFirst == true && !completesImmediately
    updateState {
      $0.announcedAddresses[address] = interfaces
      $0.options[address] = options
      $0.watchedAddresses.remove(address)
      $0.assistedAddresses[address] = nil
    }
    if options.probesFirst ? completesImmediately : wasProbed {
      report(.announcedAfterProbing(address))
    }
  }

  func setPeers(_ peers: Layer2Peers) {
    updateState {
      $0.peers = peers
      $0.pastPeerAddresses.formUnion(peers.addresses.keys)
    }
  }

  func setNamedInterfaces(_ names: Set<String>) {}

  /// Delivers a link event to the speaker.
  func report(_ report: AddressEvent) { eventContinuation.yield(report) }

  /// The result that every probe returns.
  let probeResult = Mutex(LinkProbeResult())

  /// The result of a SYN through the node that has each address.
  let probeResultsByNode = Mutex<[IPAddress: LinkProbeResult]>([:])

  func probeLinks(_ request: LinkProbeRequest) async -> LinkProbeResult {
    guard request.destination == nil else {
      return probeResultsByNode.withLock { $0[request.addresses[0]] } ?? LinkProbeResult()
    }
    // Do not record the repeated connections of a query.
    if !request.stopsAtFirstReply { updateState { $0.probeRequests.append(request) } }
    return probeResult.withLock { $0 }
  }

  func sentFrameCount(for addresses: [IPAddress]) -> SentFrameCount {
    SentFrameCount(replies: 7, gratuitousFrames: 10)
  }

  func removeCounters(of address: IPAddress) {}

  func run() async throws {
    for await _ in shutdownSignal.stream {}
    interfaceContinuation.finish()
    eventContinuation.finish()
  }

  func stop() {
    updateState { $0.isStopped = true }
    shutdownSignal.continuation.finish()
  }

  private func updateState(_ body: (inout State) -> Void) {
    let state = state.withLock { state in
      body(&state)
      return state
    }
    for waiter in waiters.withLock({ $0 }) where waiter.predicate(state) {
      waiter.continuation.finish()
    }
  }

  /// Waits until the predicate holds. Throws after 30 seconds.
  func eventually(_ predicate: @escaping @Sendable (State) -> Bool) async throws {
    let (stream, continuation) = AsyncStream<Void>.makeStream()
    waiters.withLock { $0.append(Waiter(predicate: predicate, continuation: continuation)) }
    if predicate(current) { return }
    let done = try await TimeSource.system.withTimeout(.seconds(30)) {
      for await _ in stream {}
      try Task.checkCancellation()
      return true
    }
    if done == nil { throw TimeoutError(state: current) }
  }
}
