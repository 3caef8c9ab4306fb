import ArgumentParser
import NetworkAddresses

/// A command line that is split according to kubectl's rules (spf13/pflag), for parsing and for completion.
///
/// Unlike ArgumentParser, kubectl accepts options before the command, attached values (`-ojson`, `-Anshop`), values
/// for flags (`--watch=false`), and `--wait` without a value. Invalid words are kept for ArgumentParser to reject.
struct Invocation {
  /// The names of the selected subcommands, such as `render` and `install`.
  let path: [String]
  let command: any ParsableCommand.Type
  let declaredOptions: [OptionSyntax]
  /// The specified options, by long name. The value is nil for a flag.
  private(set) var options: [(name: String, value: String?)] = []
  private(set) var positionals: [String] = []
  /// An option whose value is missing.
  private(set) var incompleteOption: OptionSyntax?
  private(set) var unknownOptions: [String] = []

  /// The options that ArgumentParser handles without declaring them for each command.
  private static let builtInOptions: Set = [
    "--version", "--help-hidden", "--experimental-dump-help",
  ]

  init(_ words: [String], root: any ParsableCommand.Type) {
    for start in words.indices {
      var command = root
      var end = start
      while end < words.count, let subcommand = command.subcommand(named: words[end]) {
        command = subcommand
        end += 1
      }
      guard end > start else { continue }
      var candidate = Invocation(path: Array(words[start..<end]), command: command)
      candidate.read(words[..<start])
      // In `-n status explain web`, the word `status` is a namespace.
      let followsOnlyOptions = candidate.positionals.isEmpty && candidate.incompleteOption == nil
      guard followsOnlyOptions else { continue }
      candidate.read(words[end...])
      self = candidate
      return
    }
    self = Invocation(path: [], command: root)
    read(words[...])
  }

  private init(path: [String], command: any ParsableCommand.Type) {
    self.path = path
    self.command = command
    // Commands with subcommands have no options.
    declaredOptions = command.configuration.subcommands.isEmpty ? OptionSyntax.all(of: command) : []
  }

  /// The command line in ArgumentParser's syntax.
  var arguments: [String] {
    let incomplete = incompleteOption.map { [$0.longName] } ?? []
    let needsTerminator = positionals.contains { $0.hasPrefix("-") }
    let options = arguments(for: declaredOptions) + unknownOptions + incomplete
    return path + (needsTerminator ? options + ["--"] + positionals : positionals + options)
  }

  func value(of name: String) -> String? { options.last { $0.name == name }?.value }

  /// Returns the specified options that belong to `group`, in ArgumentParser's syntax.
  func arguments(for group: [OptionSyntax]) -> [String] {
    let names = Set(group.map(\.longName))
    return options.filter { names.contains($0.name) }.flatMap { name, value -> [String] in
      guard let value else { return [name] }
      // ArgumentParser would treat `--name=` as an option whose value is the next word.
      return value.isEmpty ? [name, ""] : ["\(name)=\(value)"]
    }
  }

  /// The error message for an unknown option or subcommand. ArgumentParser suggests no subcommands, and
  /// reports the value of an unknown option as an invalid positional argument.
  var spellingError: String? {
    let optionNames = unknownOptions.map { String($0.prefix { $0 != "=" }) }
    if command.configuration.subcommands.isEmpty {
      guard let name = optionNames.first(where: { !Self.builtInOptions.contains($0) }) else {
        return nil
      }
      let typo = Self.suggestion(for: [name], among: declaredOptions.map(\.longName))
      return "Unknown option " + (typo ?? "'\(name)'.")
    }
    let names = command.visibleSubcommands.compactMap { $0.configuration.commandName }
    guard !positionals.contains("help"), let first = positionals.first else {
      return nil
    }
    // While the command is unknown, the values of options also count as positional arguments.
    let words = unknownOptions.isEmpty ? [first] : positionals
    if let typo = Self.suggestion(for: words, among: names) { return "Unknown command \(typo)" }
    return unknownOptions.isEmpty ? "Unknown command '\(first)'." : nil
  }

  /// Quotes the first word that resembles one of the names, and suggests that name.
  private static func suggestion(for words: [String], among names: [String]) -> String? {
    for word in words where !word.isEmpty && !names.contains(word) {
      // Unlike `closestMatches(among:)`, this finds swapped letters in words as short as `plan`.
      let distance = { (name: String) in name.difference(from: word.lowercased()).count }
      let similar = names.filter { distance($0) <= 2 || $0.hasPrefix(word) }
      if let closest = similar.min(by: { distance($0) < distance($1) }) {
        return "'\(word)'. Did you mean '\(closest)'?"
      }
    }
    return nil
  }

  private func option(named name: String) -> OptionSyntax? {
    declaredOptions.first { $0.names.contains(name) }
  }

  private mutating func read(_ words: ArraySlice<String>) {
    var rest = words
    while let word = rest.popFirst() {
      guard word != "--" else {
        positionals += rest
        return
      }
      guard word.hasPrefix("-"), word != "-" else {
        positionals.append(word)
        continue
      }
      guard let parts = split(word) else {
        unknownOptions.append(word)
        continue
      }
      for (option, value) in parts { add(option, attachedValue: value, rest: &rest) }
    }
  }

  /// Returns the options in a word with their attached values, or nil if an option is unknown.
  private func split(_ word: String) -> [(OptionSyntax, String?)]? {
    let name = word.hasPrefix("--") ? word.prefix { $0 != "=" } : word.prefix(2)
    guard let option = option(named: String(name)) else { return nil }
    let suffix = word.dropFirst(name.count)
    if suffix.isEmpty { return [(option, nil)] }
    if suffix.hasPrefix("=") { return [(option, String(suffix.dropFirst()))] }
    if option.valueName != nil { return [(option, String(suffix))] }
    return split("-\(suffix)").map { [(option, nil)] + $0 }
  }

  private mutating func add(
    _ option: OptionSyntax, attachedValue: String?, rest: inout ArraySlice<String>
  ) {
    let name = option.longName
    if option.valueName == nil {
      addFlag(name, value: attachedValue)
    } else if name == "--wait" {
      // Also consume an invalid duration such as `2min`, so that it is rejected instead of treated as a name.
      let next = rest.first ?? ""
      let isFollowedByDuration = next.first?.isNumber == true && IPAddress(next) == nil
      switch attachedValue ?? (isFollowedByDuration ? rest.removeFirst() : "true") {
      case "true": options.append((name, WaitDuration.defaultArgument))
      case "false": options.removeAll { $0.name == name }
      case let duration: options.append((name, duration))
      }
    } else if let attachedValue {
      options.append((name, attachedValue))
    } else if let next = rest.first, !next.hasPrefix("--") {
      options.append((name, rest.removeFirst()))
      // As in `kubectl delete $(kubectl get -o name)`, each name can be a word of its own.
      while name == "--delete", rest.first?.hasPrefix("-") == false {
        options.append((name, rest.removeFirst()))
      }
    } else {
      // Unlike kubectl, never consume a long option. An empty shell variable must not disable `--dry-run`.
      incompleteOption = option
    }
  }

  private mutating func addFlag(_ name: String, value: String?) {
    let modes = name == "--dry-run" ? ["client": true, "server": true, "none": false] : [:]
    let text = value ?? "true"
    guard let isEnabled = modes[text] ?? Bool(goFlagValue: text) else {
      // ArgumentParser would accept `--yes=` as `--yes`.
      options.append((name, value == "" ? "\"\"" : value))
      return
    }
    options.removeAll { $0.name == name }
    if isEnabled {
      options.append((name, nil))
    } else if let inverse = option(named: "--no-\(name.dropFirst(2))") {
      options.append((inverse.longName, nil))
    }
  }
}

extension ParsableCommand {
  static var visibleSubcommands: [any ParsableCommand.Type] {
    configuration.subcommands.filter { $0.configuration.shouldDisplay }
  }

  fileprivate static func subcommand(named name: String) -> (any ParsableCommand.Type)? {
    configuration.subcommands.first { $0.configuration.commandName == name }
  }
}
