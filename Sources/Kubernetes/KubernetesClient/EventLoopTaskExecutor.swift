package import NIOCore
internal import NIOPosix
internal import Synchronization
package import Timekeeping

/// A task executor that runs jobs on the single event loop thread that owns all API server connections.
///
/// Waking another thread costs more than encoding a request, so tasks that mostly send requests or read watches prefer
/// this executor. They must not block, because that would stall every request in the process.
///
/// An event loop polls its sockets only when it has no job left, so `Task.yield()` alone would not let a response
/// arrive. The executor therefore pauses all jobs for a moment after each time slice.
package final class EventLoopTaskExecutor: TaskExecutor {
  package static let shared = EventLoopTaskExecutor()

  private static let timeSlice = TimeAmount.milliseconds(10)
  private static let pause = TimeAmount.microseconds(100)

  private struct Schedule {
    /// The total duration of the jobs since the last pause.
    var busyTime = TimeAmount.zero
    /// The jobs that wait for the end of the pause, or `nil` if there is no pause.
    var pausedJobs: [UnownedJob]?
  }

  private let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
  package let loop: any EventLoop
  private let schedule = Mutex(Schedule())

  private init() { loop = group.next() }

  package func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    loop.execute { self.run(job) }
  }

  private func run(_ job: UnownedJob) {
    let isPaused = schedule.withLock { $0.pausedJobs?.append(job) != nil }
    if isPaused { return }
    let start = NIODeadline.now()
    job.runSynchronously(on: asUnownedTaskExecutor())
    let isSliceOver = schedule.withLock { schedule in
      schedule.busyTime += NIODeadline.now() - start
      if schedule.busyTime >= Self.timeSlice { schedule = Schedule(pausedJobs: []) }
      return schedule.pausedJobs != nil
    }
    guard isSliceOver else { return }
    loop.scheduleTask(in: Self.pause) {
      for job in self.schedule.withLock({ $0.pausedJobs.take() }) ?? [] { self.run(job) }
    }
  }
}

extension TimeSource {
  /// The system's clocks, with timers on the loop of ``EventLoopTaskExecutor``. A task on that loop sets, cancels and
  /// receives them without waking another thread.
  package static let eventLoop = TimeSource { deadline, action in
    let task = EventLoopTaskExecutor.shared.loop.scheduleTask(
      in: TimeAmount(deadline - .now), action)
    return { task.cancel() }
  }
}
