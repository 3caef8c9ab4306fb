internal import LabCluster
internal import NetworkLab
internal import OperatorRendering

/// A minimal substitute for the official FRR image, built from the FRR installation on this machine.
enum FRRImage {
  /// The image name that the operator uses.
  static var name: String { OperatorEnvironment.defaultFRRImage }
  static let entrypoint = ["/sbin/tini", "--", startScript]

  static let requiredTools = [
    RequiredTool(name: "vtysh", package: "frr"),
    RequiredTool(name: "python3", package: "python3"),
  ]

  private static let startScript = "/usr/lib/frr/docker-start"
  private static let directory = "/usr/lib/frr"
  private static let reloadScript = "\(directory)/frr-reload.py"
  /// The daemons that the operator's configuration starts, and the tools that supervise them. mgmtd exists from FRR 9.
  private static let binaries =
    [
      "watchfrr", "zebra", "bgpd", "bfdd", "staticd", "watchfrr.sh", "frrcommon.sh",
      "frr-reload.py",
    ] + ["mgmtd"].filter { LabFiles.exists("\(directory)/\($0)") }
  /// The commands that FRR's scripts and the Pod's containers run.
  private static let commands = [
    "sh", "bash", "cat", "chmod", "chown", "cp", "date", "dirname", "echo", "env", "grep", "head",
    "id", "install",
    "kill", "ln", "ls", "mkdir", "mv", "ps", "readlink", "rm", "sed", "sleep", "stat", "touch",
  ]

  static func makeLayer() async throws -> ImageArchive.Layer {
    guard LabFiles.exists("\(directory)/watchfrr"), LabFiles.exists(reloadScript) else {
      throw LabError.missingTools([
        RequiredTool(name: "\(directory)/watchfrr", package: "frr"),
        RequiredTool(name: reloadScript, package: "frr-pythontools"),
      ])
    }
    var layer = ImageArchive.Layer(files: [
      "/usr/bin/vtysh": "/usr/bin/vtysh", "/usr/bin/python3": "/usr/bin/python3",
    ])
    for name in binaries { layer.files["\(directory)/\(name)"] = "\(directory)/\(name)" }
    for name in commands {
      layer.files["/bin/\(name)"] = LabRequirements.searchPath.map { "\($0)/\(name)" }
        .first(where: LabFiles.exists)
    }
    for path in try await runtimeModulePaths() { layer.files[path] = path }
    layer.directories = ["etc/frr", "run/frr", "var/log/frr", "var/lib/frr", "var/tmp/frr"]
      .map { "/\($0)" }
    layer.links = ["/var/run": "../run"]
    layer.textFiles = [
      "/etc/passwd": "root:x:0:0::/:/bin/sh\nfrr:x:100:101::/:/bin/sh\n",
      "/etc/group": "root:x:0:\nfrr:x:101:\nfrrvty:x:102:frr\n",
      "/etc/pam.d/frr": RouterSoftware.frrUserFiles["/etc/pam.d/frr"] ?? "",
      "/sbin/tini": "#!/bin/sh\nshift\nexec \"$@\"\n",
      startScript: """
      #!/bin/bash
      chown -R frr:frr /etc/frr /var/run/frr /var/lib/frr 2>/dev/null
      . /usr/lib/frr/frrcommon.sh
      exec /usr/lib/frr/watchfrr $(daemon_list)

      """,
    ]
    return layer
  }

  /// Returns the runtime dependencies that `ldd` does not list. These are the modules imported by FRR's reload tool and
  /// the PAM module that lets any user run vtysh.
  private static func runtimeModulePaths() async throws -> [String] {
    let script = """
      names = ["encodings", "glob", "os", "runpy", "sys"]
      encodings, glob, os, runpy, sys = map(__import__, names)
      sys.argv = ["\(reloadScript)", "--help"]
      output, sys.stdout = sys.stdout, open(os.devnull, "w")
      try:
          runpy.run_path(sys.argv[0], run_name="__main__")
      except SystemExit:
          pass
      files = {getattr(module, "__file__", None) or "" for module in list(sys.modules.values())}
      files |= set(glob.glob(os.path.dirname(encodings.__file__) + "/*.py"))
      # PAM searches /lib on Debian 12, and /usr/lib on Debian 13.
      files |= {file for root in ("", "/usr") for file in glob.glob(root + "/lib/*/security/pam_permit.so")}
      print("\\n".join(file for file in files if file.startswith("/")), file=output)
      """
    return try await CommandRunner.run(["/usr/bin/python3", "-c", script]).split(separator: "\n")
      .map(
        String.init)
  }
}
