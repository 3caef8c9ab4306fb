internal import NIOCore
internal import NIOPosix

/// The one thread that has all connections to API servers, as an executor for tasks.
///
/// Waking another thread costs more than the JSON of a request. So tasks that do little but send requests or read watches prefer
/// this executor. They must not block, as every request of the process would wait.
package final class RequestThread: TaskExecutor {
  package static let shared = RequestThread()

  private let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
  let loop: any EventLoop

  private init() { loop = group.next() }

  package func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    loop.execute { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
  }
}
