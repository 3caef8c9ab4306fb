package import NetworkAddresses

/// A change to how a node treats an address on its links.
package enum Layer2Command: Hashable, Sendable {
  /// Reply for the address on the selected interfaces, including those that appear later. Gratuitous frames are sent
  /// only where the address is newly announced.
  case announce(IPAddress, NameSelection, AddressOptions)
  /// Probe an address that is about to be announced, so that `announce` need not wait. This needs no withdrawal.
  case probeEarly(IPAddress, NameSelection)
  /// Stop sending frames for the address.
  case withdraw(IPAddress)
  /// Keep replying until the next owner announces the address or the timeout expires. An event reports the outcome.
  case transfer(IPAddress, within: Duration)
  /// Stop replying, and periodically probe the address to report which host replies.
  case watch(IPAddress, NameSelection)
  /// Repeat the gratuitous frames, unless that was done in the last ten seconds.
  case defend(IPAddress)
  /// Repeat the gratuitous frames.
  case reannounce(IPAddress)
  /// Reply on behalf of an owner whose speaker is down, with the owner's MAC address for each local interface.
  case respond(IPAddress, NameSelection, onBehalfOf: [String: MACAddress])
  /// Stop replying on the owner's behalf when the owner announces the address or the timeout expires.
  case stopRespondingForOwner(IPAddress, within: Duration)
}

extension Layer2Responder {
  package mutating func perform(_ command: Layer2Command, now: ContinuousClock.Instant) {
    switch command {
    case .announce(let address, let interfaces, let options):
      announce(address, on: interfaces, options: options, now: now)
    case .probeEarly(let address, let interfaces): probeEarly(address, on: interfaces, now: now)
    case .withdraw(let address): withdraw(address)
    case .transfer(let address, let timeout): transfer(address, until: now + timeout, now: now)
    case .watch(let address, let interfaces): watch(address, on: interfaces, now: now)
    case .defend(let address): defend(address, now: now)
    case .reannounce(let address): defend(address, isLimited: false, now: now)
    case .respond(let address, let interfaces, let owner):
      respond(for: address, on: interfaces, onBehalfOf: owner)
    case .stopRespondingForOwner(let address, let timeout):
      stopRespondingForOwner(of: address, deadline: now + timeout)
    }
  }
}
