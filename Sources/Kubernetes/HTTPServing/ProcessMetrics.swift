import CoreMetrics
import Glibc
import PrometheusMetrics

/// The standard `process_*` metrics of Prometheus client libraries, read from `/proc` (see `proc_pid_stat(5)`).
package enum ProcessMetrics {
  /// The HELP text of every metric family.
  package static let help = [
    "process_cpu_seconds_total": "Total user and system CPU time spent in seconds.",
    "process_max_fds": "Maximum number of open file descriptors.",
    "process_open_fds": "Number of open file descriptors.",
    "process_resident_memory_bytes": "Resident memory size in bytes.",
    "process_start_time_seconds": "Start time of the process since unix epoch in seconds.",
    "process_virtual_memory_bytes": "Virtual memory size in bytes.",
    "process_virtual_memory_max_bytes": "Maximum amount of virtual memory available in bytes.",
  ]

  private static let ticksPerSecond = Double(sysconf(Int32(_SC_CLK_TCK)))

  /// The Unix time of the last boot. It is computed only once, so that setting the clock does not look like a restart.
  private static let bootTime = (seconds(on: CLOCK_REALTIME) - seconds(on: CLOCK_BOOTTIME))
    .rounded()

  /// Returns the current values in the text format. Values that cannot be read are omitted.
  package static func render() -> String {
    var values: [String: Double] = [:]
    let fields = statFields()
    if let userTicks = fields[14], let systemTicks = fields[15] {
      values["process_cpu_seconds_total"] = (userTicks + systemTicks) / ticksPerSecond
    }
    values["process_start_time_seconds"] = fields[22].map { bootTime + $0 / ticksPerSecond }
    values["process_virtual_memory_bytes"] = fields[23]
    values["process_resident_memory_bytes"] = fields[24].map { $0 * Double(getpagesize()) }
    values["process_virtual_memory_max_bytes"] = softLimit(on: RLIMIT_AS).map { Double($0) }
    values["process_open_fds"] = openDescriptorCount().map { Double($0) }
    values["process_max_fds"] = softLimit(on: RLIMIT_NOFILE).map { Double($0) }
    let registry = PrometheusRegistry(help: [help])
    for (name, value) in values {
      if name.hasSuffix("_total") {
        registry.makeFloatingPointCounter(label: name, dimensions: []).increment(by: value)
      } else {
        registry.makeMeter(label: name, dimensions: []).set(value)
      }
    }
    return registry.render()
  }

  /// Returns the numeric fields of `/proc/self/stat` by their position, which starts at 1.
  private static func statFields() -> [Int: Double] {
    let descriptor = open("/proc/self/stat", O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { return [:] }
    defer { close(descriptor) }
    var buffer = [UInt8](repeating: 0, count: 2048)
    let count = read(descriptor, &buffer, buffer.count)
    let text = String(decoding: buffer.prefix(max(count, 0)), as: UTF8.self)
    // The second field is the name of the executable in parentheses, and can contain any character.
    let fields = text.split(separator: ")").last?.split(separator: " ") ?? []
    return Dictionary(uniqueKeysWithValues: zip(3..., fields)).compactMapValues { Double($0) }
  }

  private static func openDescriptorCount() -> Int? {
    guard let directory = opendir("/proc/self/fd") else { return nil }
    defer { closedir(directory) }
    var count = 0
    while readdir(directory) != nil { count += 1 }
    // Exclude ".", ".." and the descriptor of the directory.
    return count - 3
  }

  static func softLimit(on resource: __rlimit_resource) -> rlim_t? {
    var limit = rlimit()
    guard getrlimit(__rlimit_resource_t(resource.rawValue), &limit) == 0 else { return nil }
    return limit.rlim_cur
  }

  private static func seconds(on clock: clockid_t) -> Double {
    var time = timespec()
    clock_gettime(clock, &time)
    return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
  }
}
