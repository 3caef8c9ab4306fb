import KubernetesAPI
import KubernetesClient
import KubernetesTesting
import MetalLBAPI
import NetworkAddresses
import Testing

@testable import MetalLBSpeaker

/// Tests that the speaker keeps announcing at every step while custom resources replace a user's ConfigMap.
@Suite(.timeLimit(.minutes(2))) struct SpeakerMigrationTests {
  private static let address = "198.51.100.7"

  private func createConfigMap(in fixture: SpeakerFixture) async throws {
    let text = """
      address-pools:
      - name: old
        protocol: layer2
        addresses: [198.51.100.0/24]
      - name: other
        protocol: layer2
        addresses: [192.0.2.0/24]
      """
    _ = try await fixture.client.create(
      ConfigMap(
        metadata: ObjectMeta(name: "config", namespace: fixture.namespace), data: ["config": text]))
  }

  private func createPool(_ name: String, addresses: String, in fixture: SpeakerFixture)
    async throws
  {
    _ = try await fixture.client.create(
      IPAddressPool(
        metadata: ObjectMeta(name: name, namespace: fixture.namespace),
        spec: .init(addresses: [addresses])))
  }

  private func deleteConfigMap(in fixture: SpeakerFixture) async throws {
    try await fixture.client.delete(ConfigMap.self, "config", namespace: fixture.namespace)
  }

  /// Runs `body` while a speaker announces an address from the ConfigMap's pool, and then checks that the address was
  /// never withdrawn or transferred.
  private func expectUninterruptedAnnouncement(during body: (SpeakerFixture) async throws -> Void)
    async throws
  {
    try await SpeakerFixture.with(nodes: 1) { fixture in
      let address = try #require(IPAddress(Self.address))
      let service = try await fixture.client.get(Service.self, "web", namespace: fixture.namespace)
      try await fixture.setAddresses([address], of: service)
      try await createConfigMap(in: fixture)
      try await fixture.withSpeaker(on: fixture.nodes[0]) { speaker in
        try await speaker.waitUntilAnnouncing([address])
        try await body(fixture)
        let state = speaker.announcer.current
        #expect(Set(state.announcedAddresses.keys) == [address])
        #expect(state.withdrawalCounts == [:])
        #expect(state.transferCounts == [:])
      }
    }
  }

  /// Waits until the speaker's `ConfigurationState` has this result and its error summary contains the given text, if
  /// any.
  private func waitForValidation(
    in fixture: SpeakerFixture, result: ConfigurationState.ValidationResult,
    errorText expectedText: String? = nil
  ) async throws {
    _ = try await fixture.waitForConfigurationState(of: fixture.nodes[0]) { state in
      state?.status?.result == result
        && expectedText.map { state?.status?.errorSummary?.contains($0) == true } ?? true
    }
  }

  @Test func `Announcements continue when the resources are created first`() async throws {
    try await expectUninterruptedAnnouncement { fixture in
      try await waitForValidation(in: fixture, result: "Valid")
      try await createPool("old", addresses: "198.51.100.0-198.51.100.255", in: fixture)
      // This pool differs from the ConfigMap, so the validation result changes once the speaker has seen both pools,
      // and again once it has seen the deletion.
      try await createPool("other", addresses: "192.0.2.0/25", in: fixture)
      try await waitForValidation(in: fixture, result: "Invalid", errorText: "192.0.2.0/24")
      try await deleteConfigMap(in: fixture)
      try await waitForValidation(in: fixture, result: "Valid")
    }
  }

  @Test func `Announcements continue when the ConfigMap is deleted first`() async throws {
    try await expectUninterruptedAnnouncement { fixture in
      try await deleteConfigMap(in: fixture)
      try await waitForValidation(in: fixture, result: "Invalid", errorText: "metallb convert")
      try await createPool("old", addresses: "198.51.100.0/24", in: fixture)
      try await createPool("other", addresses: "192.0.2.0/24", in: fixture)
      try await waitForValidation(in: fixture, result: "Valid")
    }
  }
}
