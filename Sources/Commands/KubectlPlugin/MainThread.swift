internal import CProcess
internal import Cryptography
internal import NIOCore
internal import OperatorRendering

#if canImport(Glibc)
  internal import Glibc
#else
  internal import Darwin
#endif

package enum MainThread {
  /// Prepares the process while it has only one thread, runs the program, and then exits with status 0.
  package static func run(_ body: @escaping @Sendable () async -> Void) -> Never {
    process_report_crashes(ProductVersion.current)
    process_use_builtin_name_services()
    LibCrypto.ignoreHostConfiguration()
    // By default, each of these pools has a thread for every core of the node.
    NIOSingletons.groupLoopCountSuggestion = 1
    NIOSingletons.blockingPoolThreadCountSuggestion = 2
    Task.detached {
      await body()
      exit(0)
    }
    while true { pause() }
  }
}
