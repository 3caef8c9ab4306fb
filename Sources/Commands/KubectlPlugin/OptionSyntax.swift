import ArgumentParser

/// The declaration of a command-line option.
struct OptionSyntax: Equatable {
  /// The option's names with their dashes, short names first.
  var names: [String]
  /// The placeholder for the value in the help text, or nil for a flag.
  var valueName: String?
  /// The allowed values. Empty if the option is not an enumeration.
  var values: [String]
  var abstract: String

  var longName: String { names.last ?? "" }

  /// Returns the options of a command or an option group.
  ///
  /// ArgumentParser's only public description of the options is the help text, whose entries have this form:
  ///
  ///     -o, --output <format>   Output format. (values: table, json; default: table)
  ///     --create-namespace/--no-create-namespace
  ///                             Include the Namespace.
  static func all(of type: any ParsableArguments.Type) -> [OptionSyntax] {
    let lines = type.helpMessage(includeHidden: true, columns: 10_000).split(separator: "\n")
      .drop { !$0.hasPrefix("USAGE:") }
    return lines.indices.filter { lines[$0].hasPrefix("  -") }.flatMap { index in
      let continuation = lines[(index + 1)...].prefix { $0.hasPrefix("   ") }
      return options(inEntry: ([lines[index]] + continuation).flatMap { $0.split(separator: " ") })
    }
  }

  private static func options(inEntry words: [Substring]) -> [OptionSyntax] {
    let label = words.prefix { $0.hasPrefix("-") }
    var text = words[label.endIndex...]
    let placeholder = text.first?.hasPrefix("<") == true ? text.popFirst() : nil
    let abstract = text.prefix { $0 != "(values:" && $0 != "(default:" }
    let values = text.drop { $0 != "(values:" }.dropFirst().prefix { $0 != "default:" }
    return label.joined(separator: "").split(separator: "/").map { names in
      OptionSyntax(
        names: names.split(separator: ",").map(String.init),
        valueName: placeholder.map { String($0.dropFirst().dropLast()) },
        values: values.map { String($0.dropLast()) }, abstract: abstract.joined(separator: " "))
    }
  }
}

extension Bool {
  /// Parses the values that Go's `strconv.ParseBool` accepts.
  package init?(goFlagValue text: some StringProtocol) {
    switch String(text) {
    case "1", "t", "T", "true", "True", "TRUE": self = true
    case "0", "f", "F", "false", "False", "FALSE": self = false
    default: return nil
    }
  }
}
