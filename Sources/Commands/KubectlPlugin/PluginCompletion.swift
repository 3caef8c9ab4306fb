import ArgumentParser
import Diagnosis
import KubernetesAPI
import KubernetesClient
import MetalLBAPI
import Reports

/// Provides shell completion. kubectl runs `kubectl_complete-metallb`, and the scripts of ``CompletionCommand`` run
/// `metallb __complete`, with the words typed so far. The last word may be empty. The output consists of
/// `word<TAB>description` lines and a directive (spf13/cobra, `__complete`).
///
/// Names are read from the cluster. If the cluster does not respond within a second or `--request-timeout`, no names
/// are offered and no error is reported.
struct PluginCompletion {
  static let programName = "kubectl_complete-metallb"
  static let commandName = "__complete"
  /// The placeholders of options whose value is a path.
  private static let pathValueNames: Set<String?> = ["file", "directory", "path"]
  private static let timeout = Duration.seconds(1)

  struct Candidate: Equatable {
    var word: String
    var description = ""
  }

  /// The values of Cobra's `ShellCompDirective`.
  private enum Directive: Int {
    case completePaths = 0
    case appendSpace = 4
    case continueWord = 6
  }

  /// The words that precede the word being completed.
  private let invocation: Invocation
  private let partialWord: String

  init(_ arguments: [String], root: any ParsableCommand.Type) {
    var words = arguments
    if let last = words.last, last.hasPrefix("-") {
      // In `--output=js`, only the value is completed.
      words.removeLast()
      words += last.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        .map(String.init)
    }
    partialWord = words.popLast() ?? ""
    invocation = Invocation(words, root: root)
  }

  var text: String {
    get async {
      let matching = await candidates.filter { $0.word.hasPrefix(partialWord) }
      return matching.map {
        $0.description.isEmpty ? "\($0.word)\n" : "\($0.word)\t\($0.description)\n"
      }
      .joined() + ":\(directive(for: matching).rawValue)\n"
    }
  }

  private func directive(for candidates: [Candidate]) -> Directive {
    let expectsPath =
      invocation.incompleteOption.map { Self.pathValueNames.contains($0.valueName) }
      ?? (invocation.command is RenderLeftoversCommand.Type && candidates.isEmpty)
    if expectsPath { return .completePaths }
    let isKindPrefix = candidates.count == 1 && candidates[0].word.hasSuffix("/")
    return isKindPrefix ? .continueWord : .appendSpace
  }

  private var candidates: [Candidate] {
    get async {
      if let option = invocation.incompleteOption { return await values(of: option) }
      if partialWord.hasPrefix("-") {
        return invocation.declaredOptions
          .map { Candidate(word: $0.longName, description: $0.abstract) }
      }
      return await argumentCandidates
    }
  }

  private func values(of option: OptionSyntax) async -> [Candidate] {
    switch option.longName {
    case let name where name.hasSuffix("-namespace"): await fetchNames(of: Namespace.resource)
    case "--drain": await names(of: .node)
    case "--context":
      ClientConfiguration.contextNames(kubeconfig: invocation.value(of: "--kubeconfig"))
        .map { Candidate(word: $0) }
    default: option.values.map { Candidate(word: $0) }
    }
  }

  private var argumentCandidates: [Candidate] {
    get async {
      switch (invocation.command, invocation.positionals.count) {
      case (is ExplainCommand.Type, 0):
        if let names = await qualifiedNames { return names }
        return await names(of: .service)
          + InspectedKind.allCases.filter { $0 != .service }.map {
            Candidate(word: "\($0.rawValue)/")
          }
      case (is StatusCommand.Type, 0):
        return await qualifiedNames ?? StatusView.allCases.map { Candidate(word: $0.rawValue) }
      case (is ExplainCommand.Type, 1), (is StatusCommand.Type, 1):
        guard let kind = InspectedKind(name: invocation.positionals[0]) else { return [] }
        return await names(of: kind)
      case (is PeersCommand.Type, 0):
        return await fetchNames(of: BGPPeer.resource) + names(of: .node)
      case (is CompletionCommand.Type, 0):
        return CompletionCommand.Shell.allCases.map { Candidate(word: $0.rawValue) }
      default:
        return invocation.command.visibleSubcommands.map {
          Candidate(
            word: $0.configuration.commandName ?? "", description: $0.configuration.abstract)
        }
      }
    }
  }

  // MARK: Names in the cluster

  /// The candidates for `KIND/NAME` or `NAMESPACE/NAME`, or nil if the word has no slash.
  private var qualifiedNames: [Candidate]? {
    get async {
      guard let slash = partialWord.firstIndex(of: "/") else { return nil }
      let qualifier = String(partialWord[..<slash])
      let candidates =
        if let kind = InspectedKind(name: qualifier) {
          await names(of: kind)
        } else {
          await fetchNames(of: Service.resource, in: qualifier)
        }
      return candidates.map { Candidate(word: "\(qualifier)/\($0.word)") }
    }
  }

  private func names(of kind: InspectedKind) async -> [Candidate] {
    let namespace = invocation.value(of: "--namespace")
    return switch kind {
    case .service: await fetchNames(of: Service.resource, in: namespace)
    case .gateway: await fetchNames(of: GatewayChecker.resource, in: namespace)
    case .pool: await fetchNames(of: IPAddressPool.resource) + fetchNames(of: AddressPool.resource)
    case .node: await fetchNames(of: Node.resource)
    }
  }

  private func fetchNames(of kind: ResourceKind, in namespace: String? = nil) async -> [Candidate] {
    let arguments = invocation.arguments(for: OptionSyntax.all(of: ClusterOptions.self))
    guard let options = try? ClusterOptions.parse(arguments),
      var configuration = try? options.configuration()
    else { return [] }
    // A credential plugin must not prompt the user or block the shell.
    configuration.isAttended = false
    let timeout = configuration.requestTimeout ?? Self.timeout
    configuration.requestTimeout = timeout
    let client = APIClient(configuration: configuration, userAgent: "metallb-complete")
      .withTimeout(timeout)
    var scope = kind.isNamespaced ? namespace ?? client.namespace : nil
    if kind.group == metalLBGroup {
      guard let installation = try? await options.resolveNamespace(client) else { return [] }
      scope = installation
    }
    let list = try? await client.list(
      kind, namespace: scope, options: ListOptions(representation: .metadata))
    return (list?.items ?? []).compactMap { $0[path: ["metadata", "name"]]?.stringValue }.sorted()
      .map { Candidate(word: $0) }
  }
}
