/// A mount namespace with a root of its own, in which a router has configuration and sockets at their usual places.
///
/// The root is a tmpfs into which folders of the machine are bound read-only, so that programs find their libraries.
package struct Sandbox: Sendable, Hashable {
  /// A folder of the machine, unused otherwise, over which the root is mounted.
  package var root: String
  /// Small text files by path, such as `/etc/hosts`.
  package var files: [String: String] = [:]
  /// Folders in which programs may write.
  package var folders: [String] = []

  /// Folders that appear read-only at their own path. A symbolic link, as `/bin` is where `/usr` is merged, appears as the same link;
  /// what does not exist is left out.
  private static let systemFolders = [
    "/usr", "/bin", "/sbin", "/lib", "/lib64", "/opt", "/etc/ssl", "/etc/alternatives",
  ]

  package init(root: String) { self.root = root }

  /// The prefix of a command, as root in the right network namespace, to run it in here. The process id stays the same
  /// from the first program to the command's own.
  package var enter: [String] {
    ["unshare", "--mount", "--propagation", "private", "--", "sh", "-c", script, "sh"]
  }

  /// A file that gets its content when the root is complete, right before the command starts.
  var readyMark: String { "\(root).ready" }

  /// Builds the root, makes it the process's own, and runs the arguments.
  var script: String {
    let root = Self.quoted(self.root)
    var lines = [
      "set -eu", "PATH=\"${PATH:-}:/usr/sbin:/sbin:/usr/bin:/bin\"", "export PATH", "umask 022",
      "mkdir -p \(root)", "exec 9> \(Self.quoted(readyMark))",
      "mount -t tmpfs -o mode=0755 lab \(root)", "cd \(root)",
      "mkdir -p .machine proc sys dev etc tmp run var",
      "ln -s ../run var/run", "chmod 1777 tmp",
      "mount -t proc proc proc",
      // As the network namespace is the router's, so are the interfaces in here.
      "mount -t sysfs -o ro sysfs sys",
    ]
    for device in ["null", "zero", "full", "random", "urandom", "tty"] {
      lines.append(": > dev/\(device)")
      lines.append("mount --bind /dev/\(device) dev/\(device)")
    }
    lines += [
      "ln -s /proc/self/fd dev/fd", "ln -s fd/0 dev/stdin", "ln -s fd/1 dev/stdout",
      "ln -s fd/2 dev/stderr",
    ]
    for folder in Self.systemFolders {
      lines.append(
        "if [ -L \(folder) ]; then cp -P \(folder) .\(folder); elif [ -d \(folder) ]; then "
          + "mkdir -p .\(folder); mount -o bind,ro \(folder) .\(folder); fi")
    }
    for (path, text) in files.sorted(by: { $0.key < $1.key }) {
      let parent = path.split(separator: "/").dropLast().joined(separator: "/")
      lines.append("mkdir -p \(Self.quoted("./" + parent))")
      lines.append("printf %s \(Self.quoted(text)) > \(Self.quoted("." + path))")
    }
    for folder in folders {
      let target = Self.quoted("." + folder)
      lines += ["mkdir -p \(target)", "mount -t tmpfs -o mode=1777 lab \(target)"]
    }
    lines += [
      "pivot_root . .machine", "cd /", "umount -l /.machine", "echo ready >&9", "exec 9>&-",
      "exec \"$@\"",
    ]
    return lines.joined(separator: "\n")
  }

  /// One word for a POSIX shell, whatever is in it.
  package static func quoted(_ text: String) -> String {
    "'" + text.split(separator: "'", omittingEmptySubsequences: false).joined(separator: "'\\''")
      + "'"
  }
}
