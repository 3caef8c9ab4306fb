import NamespaceTesting
import Testing

extension Tag {
  /// Marks tests that require root and create network namespaces.
  @Tag static var namespaces: Self
}

extension Trait where Self == ConditionTrait {
  static var needsNamespaces: Self {
    .enabled(
      if: TestNamespace.missingPrivilege == nil, "\(TestNamespace.missingPrivilege ?? "")")
  }
}
