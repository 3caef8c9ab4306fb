package import HummingbirdCore
package import Logging
package import NIOCore

/// A child channel that keeps its connection's resources alive until the connection is closed.
///
/// When a server shuts down or its listening socket fails, it drops its references to the connections that it has not
/// handled yet. SwiftNIO aborts the process if a connection is deallocated while it is still open.
package struct RetainingChildChannel<Base: ServerChildChannel>: ServerChildChannel {
  private let base: Base

  package init(_ base: Base) { self.base = base }

  package func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<Base.Value> {
    base.setup(channel: channel, logger: logger).map { value in
      channel.closeFuture.whenComplete { _ in withExtendedLifetime(value) {} }
      return value
    }
  }

  package func handle(value: Base.Value, logger: Logger) async {
    await base.handle(value: value, logger: logger)
  }
}
