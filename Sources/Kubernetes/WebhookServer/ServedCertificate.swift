package import HTTPServing
import Synchronization
import Timekeeping

/// The certificate that a webhook server currently presents. Existing connections keep the certificate that they
/// started with.
package final class ServedCertificate: Sendable {
  private let state = Mutex<(certificates: WebhookCertificates, serving: ServingCertificate)?>(nil)
  private let availabilityLatch = Latch()

  package init() {}

  /// Waits until a certificate is available. Throws `CancellationError` if the task is canceled.
  package func waitUntilAvailable() async throws { try await availabilityLatch.wait() }

  /// The certificate source for the server. Loading from it fails until there is a certificate.
  package var source: CertificateSource {
    .provider { [self] in
      guard let serving = state.withLock({ $0?.serving }) else {
        throw UnusableCertificateError("no certificate is available yet")
      }
      return serving
    }
  }

  var certificates: WebhookCertificates? { state.withLock { $0?.certificates } }

  func replace(_ certificates: WebhookCertificates) throws {
    let serving = try certificates.servingCertificate
    state.withLock { $0 = (certificates, serving) }
    availabilityLatch.open()
  }
}
