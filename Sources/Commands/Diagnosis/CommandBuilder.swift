import ClusterModel
package import KubernetesAPI

/// Builds commands for the user to paste, including the cluster options that the user specified.
package struct CommandBuilder: Sendable, Hashable {
  /// The connection options that the user passed, such as `--context NAME`.
  var clusterOptions: ShellCommand
  /// The `--metallb-namespace NAME` option, if the user passed it. Only this project's commands accept it.
  private var namespaceOption: ShellCommand = ""
  /// The user's name as reported by the API server, or nil if it is unknown.
  package var user: String?
  /// The command that runs this tool: `kubectl metallb`, or the path of the binary.
  private var programName: ShellCommand

  /// - Parameter invokedAs: The first argument of the process.
  package init(
    invokedAs: String = "kubectl-metallb", clusterOptions: [String] = [],
    metalLBNamespace: String? = nil
  ) {
    let isPlugin = invokedAs.split(separator: "/").last?.hasPrefix("kubectl") != false
    programName = isPlugin ? "kubectl metallb" : ShellCommand(userArguments: [invokedAs])
    self.clusterOptions = ShellCommand(userArguments: clusterOptions)
    if let metalLBNamespace { namespaceOption = "--metallb-namespace \(metalLBNamespace)" }
  }

  /// Returns a command such as `kubectl --context lab -n shop get pods`.
  package func kubectl(_ command: ShellCommand, in namespace: String? = nil) -> ShellCommand {
    var start = ShellCommand("kubectl").appending(clusterOptions)
    if let namespace { start = "\(start) -n \(namespace)" }
    return start.appending(command)
  }

  /// Returns a command that grants the user one of the installation's roles. An administrator must run it.
  package func grantRoleCommand(_ role: String, in namespace: String? = nil) -> ShellCommand {
    let kind = namespace == nil ? "clusterrolebinding" : "rolebinding"
    var name = "NAME"
    var subject: ShellCommand = "--user=USER"
    if let user {
      let account = "system:serviceaccount:"
      if user.hasPrefix(account) {
        subject = "--serviceaccount=\(String(user.dropFirst(account.count)))"
      } else {
        subject = "--user=\(user)"
      }
      let plain = user.lowercased().map { character in
        character.isASCII && (character.isLetter || character.isNumber) ? character : "-"
      }
      name = "\(role)-\(String(plain))"
    }
    return CommandBuilder().kubectl(
      "create \(kind) \(name) --clusterrole=\(role) \(subject)", in: namespace)
  }

  /// Returns a command such as `kubectl metallb explain web -n shop --context lab`. The options come last because
  /// kubectl does not accept options before a plugin name.
  package func metallb(_ command: ShellCommand) -> ShellCommand {
    programName.appending(command).appending(namespaceOption).appending(clusterOptions)
  }

  /// Returns a `metallb` command that targets the installation in another namespace.
  package func metallb(_ command: ShellCommand, metalLBNamespace namespace: String) -> ShellCommand
  {
    var commands = self
    commands.namespaceOption = "--metallb-namespace \(namespace)"
    return commands.metallb(command)
  }

  /// Returns a command that opens an object in an editor. For an entry in the legacy ConfigMap, it opens the ConfigMap.
  package func edit(_ reference: ObjectReference) -> ShellCommand {
    kubectl(
      "edit \((reference.kind ?? "").lowercased()) \(reference.name ?? "")",
      in: reference.namespace)
  }

  /// Returns a command that opens a Service in an editor.
  package func edit(service: NamespacedName) -> ShellCommand {
    kubectl("edit service \(service.name)", in: service.namespace)
  }

  /// Returns a command that applies a JSON merge patch to an object, such as `ipaddresspool gold`.
  package func mergePatch(_ object: ShellCommand, in namespace: String?, _ patch: JSONValue)
    -> ShellCommand
  {
    kubectl("patch \(object) --type=merge -p \(patch.jsonText)", in: namespace)
  }

  /// Returns a command that applies a JSON patch with one `add` operation.
  package func add(
    _ value: JSONValue, at path: String, to object: ShellCommand, in namespace: String
  )
    -> ShellCommand
  {
    let patch: JSONValue = [["op": "add", "path": .string(path), "value": value]]
    return kubectl("patch \(object) --type=json -p \(patch.jsonText)", in: namespace)
  }

  /// Returns a command that applies a strategic merge patch to a Service.
  package func patch(service: NamespacedName, _ patch: JSONValue) -> ShellCommand {
    kubectl(
      "patch service \(service.name) -p \(patch.jsonText)", in: service.namespace)
  }

  /// Returns a command that applies an inline object. The command still works if it is pasted with leading spaces.
  package func apply(_ kind: ResourceKind, _ name: String, in namespace: String, spec: JSONValue?)
    -> ShellCommand
  {
    let object = kind.object(name, in: namespace, spec: spec)
    return "echo \(object.jsonText) | \(kubectl("apply -f -"))"
  }
}
