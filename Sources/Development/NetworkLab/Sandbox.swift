/// A mount namespace with its own root file system. It lets a router use its default configuration and socket paths.
///
/// The root is a tmpfs with read-only bind mounts of host directories, so that binaries can load their libraries.
package struct Sandbox: Sendable, Hashable {
  /// The host directory to use as the mount point for the sandbox's root. It must not be used for anything else.
  package var root: String
  /// The contents of small text files, keyed by path, such as `/etc/hosts`.
  package var files: [String: String] = [:]
  /// The writable directories.
  package var directories: [String] = []

  /// The directories that are mounted read-only at their original paths. A symbolic link, such as `/bin` on systems
  /// with a merged `/usr`, is reproduced as a link. Missing directories are skipped.
  private static let systemDirectories = [
    "/usr", "/bin", "/sbin", "/lib", "/lib64", "/opt", "/etc/ssl", "/etc/alternatives",
  ]

  package init(root: String) { self.root = root }

  /// The command prefix that runs a command in the sandbox. Run it as root in the target network namespace. Each
  /// wrapper execs the next command, so the process ID does not change.
  package var commandPrefix: [String] {
    ["unshare", "--mount", "--propagation", "private", "--", "sh", "-c", script, "sh"]
  }

  /// A marker file that is written once the root file system is set up, immediately before the command starts.
  var readyFile: String { "\(root).ready" }

  /// A script that builds the root file system, switches to it, and runs the command given as arguments.
  var script: String {
    let root = Self.quoted(self.root)
    var lines = [
      "set -eu", "PATH=\"${PATH:-}:/usr/sbin:/sbin:/usr/bin:/bin\"", "export PATH", "umask 022",
      "mkdir -p \(root)", "exec 9> \(Self.quoted(readyFile))",
      "mount -t tmpfs -o mode=0755 lab \(root)", "cd \(root)",
      "mkdir -p .machine proc sys dev etc tmp run var",
      "ln -s ../run var/run", "chmod 1777 tmp",
      "mount -t proc proc proc",
      // This sysfs shows the interfaces of the router's network namespace.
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
    for directory in Self.systemDirectories {
      lines.append(
        "if [ -L \(directory) ]; then cp -P \(directory) .\(directory); elif [ -d \(directory) ]; then "
          + "mkdir -p .\(directory); mount -o bind,ro \(directory) .\(directory); fi")
    }
    for (path, text) in files.sorted(by: { $0.key < $1.key }) {
      let parent = path.split(separator: "/").dropLast().joined(separator: "/")
      lines.append("mkdir -p \(Self.quoted("./" + parent))")
      lines.append("printf %s \(Self.quoted(text)) > \(Self.quoted("." + path))")
    }
    for directory in directories {
      let target = Self.quoted("." + directory)
      lines += ["mkdir -p \(target)", "mount -t tmpfs -o mode=1777 lab \(target)"]
    }
    lines += [
      "pivot_root . .machine", "cd /", "umount -l /.machine", "echo ready >&9", "exec 9>&-",
      "exec \"$@\"",
    ]
    return lines.joined(separator: "\n")
  }

  /// Quotes arbitrary text as a single word for a POSIX shell.
  package static func quoted(_ text: String) -> String {
    "'\(text.replacing("'", with: #"'\''"#))'"
  }
}
