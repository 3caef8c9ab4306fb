/// A BGP password that is redacted in descriptions, so that it never appears in logs, events, status or errors.
package struct BGPPassword: Sendable, Hashable, CustomStringConvertible, CustomReflectable {
  package let text: String

  package init(_ text: String) { self.text = text }

  package var description: String { "(hidden)" }
  package var customMirror: Mirror { Mirror(self, children: []) }
}
