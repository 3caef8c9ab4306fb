import NamespaceTesting
import Testing

extension Tag {
  /// Requires root and creates network namespaces.
  @Tag static var namespaces: Self
}

extension Trait where Self == ConditionTrait {
  static var needsNamespaces: Self {
    .enabled(
      if: TestNamespace.missingPrivilege == nil, "\(TestNamespace.missingPrivilege ?? "")")
  }

  static var needsVRFs: Self {
    .enabled("the kernel has no VRFs") { await TestNamespace.kernelSupportsVRFs() }
  }
}
