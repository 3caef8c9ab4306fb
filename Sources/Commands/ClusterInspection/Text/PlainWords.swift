package import KubernetesAPI

/// Lists and durations in words.
extension BidirectionalCollection where Element == String {
  /// `a`, `a and b`, `a, b and c`; of long lists the first elements and the number of the others.
  package func inWords(limit: Int = 5) -> String {
    guard count > limit + 1 else {
      let head = dropLast().joined(separator: ", ")
      return head.isEmpty ? last ?? "" : "\(head) and \(suffix(1).joined())"
    }
    return "\(prefix(limit).joined(separator: ", ")) and \(count - limit) more"
  }

  /// Nodes within a sentence: their names, or only their number if there are many.
  package var asNodes: String { count <= 6 ? inWords() : "\(count) nodes" }

  /// The same at the beginning of a sentence: `worker-1, worker-2, worker-3`.
  package var asList: String { count <= 6 ? joined(separator: ", ") : "\(count) nodes" }
}

extension Duration {
  /// Only the largest unit, as in kubectl's column AGE: `42s`, `4m`, `5h`, `3d`.
  package var ageText: String {
    let seconds = Swift.max(0, components.seconds)
    return switch seconds {
    case ..<60: "\(seconds)s"
    case ..<3600: "\(seconds / 60)m"
    case ..<172_800: "\(seconds / 3600)h"
    default: "\(seconds / 86_400)d"
    }
  }

  /// A duration with a suitable unit: `0.2 ms`.
  package var latencyText: String {
    let microseconds = components.seconds * 1_000_000 + components.attoseconds / 1_000_000_000_000
    let tenths = (microseconds + 50) / 100
    return "\(tenths / 10).\(tenths % 10) ms"
  }
}

extension Int {
  /// `1 node`, `3 nodes`.
  package func counted(_ noun: String, _ plural: String? = nil) -> String {
    self == 1 ? "1 \(noun)" : "\(self) \(plural ?? noun + "s")"
  }
}

/// Commands for the user to paste, with the options for the cluster that the user gave.
package struct PastedCommands: Sendable, Hashable {
  /// `--context NAME` and `--kubeconfig FILE`, as given.
  package var cluster: [String]
  /// `--metallb-namespace NAME`, as given. Only the commands of this project know it.
  private var installation: [String]
  /// The name of this user, as the API server knows it. Nil if it is unknown.
  package var user: String?

  package init(
    context: String? = nil, kubeconfig: String? = nil, metalLBNamespace: String? = nil
  ) {
    installation = metalLBNamespace.map { ["--metallb-namespace", $0] } ?? []
    cluster =
      (context.map { ["--context", $0] } ?? []) + (kubeconfig.map { ["--kubeconfig", $0] } ?? [])
  }

  /// `kubectl --context lab -n shop get pods`
  package func kubectl(_ command: String, in namespace: String? = nil) -> String {
    (["kubectl"] + cluster + (namespace.map { ["-n", $0] } ?? []) + [command])
      .joined(separator: " ")
  }

  /// Gives this user a role of the installation. It has to be run by an administrator.
  func grant(_ role: String, in namespace: String? = nil) -> String {
    let kind = namespace == nil ? "clusterrolebinding" : "rolebinding"
    var (name, subject) = ("NAME", "--user=USER")
    if let user {
      let account = "system:serviceaccount:"
      subject =
        user.hasPrefix(account)
        ? "--serviceaccount=\(user.dropFirst(account.count))" : "--user=\(user)".quotedForShell
      let plain = user.lowercased().map { character in
        character.isASCII && (character.isLetter || character.isNumber) ? character : "-"
      }
      name = "\(role)-\(String(plain))"
    }
    return PastedCommands().kubectl(
      "create \(kind) \(name) --clusterrole=\(role) \(subject)", in: namespace)
  }

  /// `kubectl metallb explain web -n shop --context lab`: kubectl does not accept options before a plug-in's name.
  package func metallb(_ command: String) -> String {
    (["kubectl metallb", command] + installation + cluster).joined(separator: " ")
  }

  /// The same for another installation.
  package func metallb(_ command: String, installation namespace: String) -> String {
    var commands = self
    commands.installation = ["--metallb-namespace", namespace]
    return commands.metallb(command)
  }

  /// The command that opens an object in an editor. For an entry of the ConfigMap, that is the ConfigMap.
  package func edit(_ reference: ObjectReference) -> String {
    kubectl(
      "edit \((reference.kind ?? "").lowercased()) \(reference.name ?? "")",
      in: reference.namespace)
  }

  /// Applies an object that is part of the command, in a form that can be pasted with spaces before it.
  package func apply(_ object: JSONValue) -> String {
    "echo '\(object.jsonText)' | \(kubectl("apply -f -"))"
  }
}

extension String {
  /// Quoted so that a shell reads it as one word.
  var quotedForShell: String {
    let isPlain = allSatisfy { character in
      character.isASCII
        && (character.isLetter || character.isNumber || "-_=./:@,+".contains(character))
    }
    return isPlain && !isEmpty ? self : "'\(replacing("'", with: #"'\''"#))'"
  }
}
