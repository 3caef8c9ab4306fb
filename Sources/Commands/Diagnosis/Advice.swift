/// A suggestion for resolving a problem.
package enum Advice: Sendable, Hashable {
  /// A command that fixes the problem and can be pasted into a shell as is. The caveat describes a side effect or
  /// limitation of the fix.
  case fix(ShellCommand, caveat: String? = nil)
  /// A step that needs the user's judgment, such as a diagnostic command, an edit, or a change outside the cluster.
  case nextStep(String, command: ShellCommand? = nil)

  /// Returns a ``fix(_:caveat:)`` if `fixesProblem` is true. Otherwise, returns a ``nextStep(_:command:)`` with the given
  /// description.
  package static func command(
    _ command: ShellCommand, fixesProblem: Bool, otherwise description: String
  )
    -> Self
  {
    fixesProblem ? .fix(command) : .nextStep(description, command: command)
  }
}
