import Synchronization

/// Passes the state of a process's metrics endpoint to its current ``ConfigurationStateWriter``.
package final class MetricsEndpointState: Sendable {
  private struct State {
    var failure: String?
    var observer: (@Sendable () -> Void)?
  }

  private let state = Mutex(State())

  package init() {}

  var failure: String? { state.withLock { $0.failure } }

  /// Records why the endpoint is closed, or nil once it listens.
  package func report(failure: String?) {
    let observer = state.withLock { state in
      state.failure = failure
      return state.observer
    }
    observer?()
  }

  /// Replaces the observer. A controller creates a new writer each time it becomes the leader.
  func setObserver(_ observer: @escaping @Sendable () -> Void) {
    state.withLock { $0.observer = observer }
  }
}
