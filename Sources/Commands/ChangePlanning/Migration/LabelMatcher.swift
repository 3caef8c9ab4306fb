/// A label matcher in a PromQL expression, such as `job=~"metallb.*"`.
struct LabelMatcher {
  /// The matcher as it is written in the expression.
  let text: String
  let label: String
  let isNegated: Bool
  private let isPattern: Bool
  private let operand: String

  /// Returns the matchers of each series selector in an expression.
  static func selectors(in expression: String) -> [[LabelMatcher]] {
    var selectors: [[LabelMatcher]] = [[]]
    let token = /#.*|\}|(\w+)\s*(=~|!~|!=|=)\s*("(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`)/
    for match in expression.matches(of: token) {
      if match.0 == "}" { selectors.append([]) }
      guard let label = match.1, let comparison = match.2, let literal = match.3 else { continue }
      let content = String(literal.dropFirst().dropLast())
      selectors[selectors.count - 1].append(
        LabelMatcher(
          text: String(match.0), label: String(label), isNegated: comparison.first == "!",
          isPattern: comparison.last == "~",
          operand: literal.first == "`" ? content : content.replacing(#"\\"#, with: #"\"#)))
    }
    return selectors.filter { !$0.isEmpty }
  }

  /// Returns whether a series can match. A label that is missing from `labels` can have any value.
  func admits(_ labels: [String: String]) -> Bool {
    guard let value = labels[label] else { return true }
    let isMatch = isPattern ? (try? Regex(operand).wholeMatch(in: value)) != nil : value == operand
    return isMatch != isNegated
  }
}
