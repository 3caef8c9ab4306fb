private import Glibc

/// A record of the system resources that a lab has created, so that they can be removed by the lab itself, by its
/// guardian process if the lab dies, or later by hand.
///
/// Each lab has one file with one line per resource, written before the resource is created:
///
///     process 1234 5678901        the lab's process: id and start time in clock ticks
///     directory /run/metallb-lab/mlab-3f2a    a directory, or a reservation next to it
///     interface mlab-3f2a-0       in the namespace of the lab's process
///     namespace mlab-3f2a-node-1
///     cgroup mlab-3f2a          in every hierarchy
package struct LabJournal: Sendable, Hashable {
  package let path: String

  /// The default directory for the journals and files of labs.
  package static let defaultDirectory = "/run/metallb-lab"
  static let suffix = ".journal"

  /// The name of the lab that wrote the journal, such as `mlab-3f2a`.
  package var labName: String {
    String((path.split(separator: "/").last ?? "").dropLast(Self.suffix.count))
  }

  package enum Entry: Sendable, Hashable {
    case process(id: Int32, startTime: UInt64)
    case directory(String)
    case interface(String)
    case namespace(String)
    case cgroup(String)
  }

  package func append(_ entry: Entry) throws(LabError) {
    try LabFiles.append(Self.line(for: entry) + "\n", to: path)
  }

  /// Returns the entries without duplicates, even if a resource of the same name was created more than once.
  package func entries() throws(LabError) -> [Entry] {
    let text = try LabFiles.read(path)
    var found: Set<Entry> = []
    return text.split(separator: "\n").compactMap { Self.parseEntry($0) }
      .filter { found.insert($0).inserted }
  }

  /// Returns the ID of the process that wrote the journal, or nil if that process has exited.
  package func ownerProcessID() throws(LabError) -> Int32? {
    for case .process(let id, let startTime) in try entries()
    where Self.startTime(ofProcess: id) == startTime {
      return id
    }
    return nil
  }

  /// Returns the journals in a directory, for both running and interrupted labs.
  package static func all(in directory: String = defaultDirectory) -> [LabJournal] {
    LabFiles.list(directory).filter { $0.hasSuffix(suffix) }.map {
      LabJournal(path: "\(directory)/\($0)")
    }
  }

  static func line(for entry: Entry) -> String {
    switch entry {
    case .process(let id, let startTime): "process \(id) \(startTime)"
    case .directory(let path): "directory \(path)"
    case .interface(let name): "interface \(name)"
    case .namespace(let name): "namespace \(name)"
    case .cgroup(let name): "cgroup \(name)"
    }
  }

  static func parseEntry(_ line: Substring) -> Entry? {
    let words = line.split { $0 == " " }.map(String.init)
    switch (words.first, words.count) {
    case ("process", 3):
      guard let id = Int32(words[1]), let startTime = UInt64(words[2]) else { return nil }
      return .process(id: id, startTime: startTime)
    case ("directory", 2): return .directory(words[1])
    case ("interface", 2): return .interface(words[1])
    case ("namespace", 2): return .namespace(words[1])
    case ("cgroup", 2): return .cgroup(words[1])
    default: return nil
    }
  }

  /// Returns the start time of a process in clock ticks since boot (field 22 of proc(5) `stat`), or nil if there is no
  /// such process. Together with the ID, it uniquely identifies the process.
  package static func startTime(ofProcess id: Int32) -> UInt64? {
    let fields = LabFiles.statFields(ofProcess: id)
    // A zombie has exited, even if its parent has not reaped it yet.
    return fields.count > 19 && fields[0] != "Z" ? UInt64(fields[19]) : nil
  }
}

extension LabJournal {
  /// A script that removes every resource listed in a journal. It kills the processes in the lab's namespaces,
  /// then deletes the namespaces, interfaces and directories, and finally the journal. Its only argument is the
  /// journal's path.
  ///
  /// The cleanup is a shell script so that the lab's guardian process needs only a shell. The script finds
  /// processes by namespace, so it cannot kill processes outside the lab.
  static let cleanupScript = #"""
    export PATH="$PATH:/usr/sbin:/sbin:/usr/bin:/bin"
    journal=$1
    # After a lab is killed, its guardian and `metallb-lab down` can both get here. Only the first one cleans up.
    { command exec 9<"$journal"; } 2>/dev/null && flock 9
    [ -e "$journal" ] || exit 0
    processes() {
      while read -r kind name _; do
        if [ "$kind" = namespace ]; then ip netns pids "$name" 2>/dev/null; fi
      done < "$journal"
      true
    }
    tries=0
    while pids=$(processes) && [ -n "$pids" ] && [ $tries -lt 200 ]; do
      kill -KILL $pids 2>/dev/null
      tries=$((tries + 1))
      [ $tries -lt 3 ] || sleep 0.02
    done
    status=0
    # In reverse order, so that containers have exited before their files are removed, and the subnet is released last.
    while read -r kind name _; do
      case $kind in
        interface)
          [ ! -e "/sys/class/net/$name" ] || ip link delete "$name" 2>/dev/null ||
            [ ! -e "/sys/class/net/$name" ] || status=1 ;;
        namespace)
          [ ! -e "/run/netns/$name" ] || ip netns delete "$name" || status=1 ;;
        directory)
          case $name in /*/*) rm -rf "$name" || status=1 ;; esac
          # Also remove the parent directory if it is empty.
          rmdir "${name%/*}" 2>/dev/null ;;
        cgroup)
          for group in "/sys/fs/cgroup/$name" /sys/fs/cgroup/*/"$name"; do
            tries=0
            # The kernel may still count processes that are gone.
            while [ -d "$group" ] && ! find "$group" -depth -type d -exec rmdir {} + 2>/dev/null; do
              tries=$((tries + 1))
              [ $tries -lt 100 ] || { status=1; break; }
              sleep 0.05
            done
          done ;;
      esac
    done <<END
    $(tac "$journal")
    END
    [ $status -ne 0 ] || rm -f "$journal"
    exit $status
    """#

  /// A script that waits for end of file on its input and then cleans up, unless it reads `done`.
  static let guardianScript =
    "trap '' INT TERM HUP; read -r word; [ \"$word\" = done ] && exit 0\n" + cleanupScript

  /// Removes every resource listed in the journal, even if the process that owns the lab is still running.
  package func cleanUp() async throws {
    let result = try await CommandRunner.runUnchecked(["sh", "-c", Self.cleanupScript, "sh", path])
    guard result.status.isSuccess else {
      throw LabError.commandFailed(
        command: "cleaning up lab \(labName)", status: "\(result.status)",
        message: result.error.trimmingTrailingNewlines)
    }
  }

  /// Stops the lab. Sends SIGTERM to the process that owns the lab, if any, and then removes the remaining resources.
  ///
  /// - Parameter limit: How long to wait for the process to exit before sending SIGKILL.
  /// - Returns: Whether a process was running the lab.
  @discardableResult
  package func stop(within limit: Duration) async throws -> Bool {
    guard let owner = try? ownerProcessID(), owner != getpid() else {
      try await cleanUp()
      return false
    }
    kill(owner, SIGTERM)
    let deadline = ContinuousClock.now.advanced(by: limit)
    while LabFiles.exists(path), (try? self.ownerProcessID()) == owner {
      if ContinuousClock.now >= deadline { kill(owner, SIGKILL) }
      try await Task.sleep(for: .milliseconds(50))
    }
    try await cleanUp()
    return true
  }
}
