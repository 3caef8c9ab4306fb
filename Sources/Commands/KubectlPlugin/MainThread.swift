#if canImport(Glibc)
  internal import Glibc
#else
  internal import Darwin
#endif

package enum MainThread {
  /// Runs the program and then exits with status 0.
  ///
  /// With an `async` `main`, the main thread would terminate in `pthread_exit`, which unwinds its stack. To do that, a
  /// static binary sorts all 200,000 entries of its exception tables, which costs 0.13 s of CPU time and 7 MB of memory
  /// at every start.
  package static func run(_ body: @escaping @Sendable () async -> Void) -> Never {
    Task.detached {
      await body()
      exit(0)
    }
    while true { pause() }
  }
}
