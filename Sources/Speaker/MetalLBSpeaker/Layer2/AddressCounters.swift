import CompactCollections
import CoreMetrics
import NetworkAddresses
import Synchronization

/// Counters with an `ip` label, which exist only while a Service has the address.
final class AddressCounters: Sendable {
  private let factory: any MetricsFactory
  private let isAssigned: @Sendable (IPAddress) -> Bool
  private let counters = Mutex<CompactDictionary<IPAddress, [any CounterHandler]>>([:])

  init(factory: any MetricsFactory, isAssigned: @escaping @Sendable (IPAddress) -> Bool) {
    self.factory = factory
    self.isAssigned = isAssigned
  }

  func increment(_ name: String, of address: IPAddress, label: (String, String)) {
    counters.withLock { counters in
      // The factory returns the existing series if there is one with these dimensions.
      let counter = factory.makeCounter(label: name, dimensions: [("ip", "\(address)"), label])
      counter.increment(by: 1)
      let isKnown = counters[address, default: []].contains { $0 === counter }
      if !isKnown { counters[address, default: []].append(counter) }
    }
    // Another task may have released the address after the event that is being counted.
    if !isAssigned(address) { remove(address) }
  }

  func remove(_ address: IPAddress) {
    counters.withLock { counters in
      for counter in counters.removeValue(forKey: address) ?? [] { factory.destroyCounter(counter) }
    }
  }
}
