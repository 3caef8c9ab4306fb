internal import NIOCore
internal import NIOPosix

/// A task executor that runs jobs on the single event loop thread that owns all API server connections.
///
/// Waking another thread costs more than encoding a request, so tasks that mostly send requests or read watches prefer
/// this executor. They must not block, because that would stall every request in the process.
package final class EventLoopTaskExecutor: TaskExecutor {
  package static let shared = EventLoopTaskExecutor()

  private let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
  let loop: any EventLoop

  private init() { loop = group.next() }

  package func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    loop.execute { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
  }
}
