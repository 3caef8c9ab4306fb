/// The identity of this project in package metadata.
enum Project {
  static let name = "MetalLB in Swift"
  /// A placeholder, which `hack/release` replaces with its `--url` option.
  static let url = "https://example.org/metallb"
}
