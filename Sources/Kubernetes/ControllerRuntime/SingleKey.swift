/// The queue key of a controller that reconciles a single target.
package struct SingleKey: Hashable, Sendable, CustomStringConvertible {
  package let description: String

  package init(_ description: String) { self.description = description }
}
