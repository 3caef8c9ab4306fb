/// The control planes of this process. Tests run one after another, so there is normally only one.
actor ControlPlanePool {
  static let shared = ControlPlanePool()

  private var idlePlanes: [ReusableControlPlane] = []

  /// Returns a control plane that contains no objects from other tests except CRDs.
  func acquire() async throws -> ReusableControlPlane {
    if let idle = idlePlanes.popLast() { return idle }
    return try await ReusableControlPlane(ControlPlane.start())
  }

  /// Removes what the test left in a control plane. If that fails, the next test gets a new one.
  func release(_ plane: ReusableControlPlane) async {
    // The new task also runs if the test was canceled.
    guard case .success = await Task(operation: { try await plane.reset() }).result else { return }
    idlePlanes.append(plane)
  }
}
