import Cryptography

/// A shared gossip key, in each form that members may use. Its description and mirror do not reveal the bytes.
package struct GossipKey: Sendable, Equatable {
  /// An AES key of 16, 24 or 32 bytes. Its mirror does not reveal the bytes.
  struct Form: Sendable, Equatable, CustomReflectable {
    let bytes: [UInt8]

    var customMirror: Mirror { Mirror(self, children: []) }
  }

  /// The form that members of this implementation use with each other.
  let defaultForm: Form
  /// All forms, starting with ``defaultForm``.
  let forms: [Form]

  /// Creates a key that has a single form. Returns nil if `bytes` is not 16, 24 or 32 bytes long.
  package init?(bytes: [UInt8]) {
    guard [16, 24, 32].contains(bytes.count) else { return nil }
    defaultForm = Form(bytes: bytes)
    forms = [defaultForm]
  }

  /// Derives the forms that the releases of upstream MetalLB derive from a secret. Each release supports only one.
  ///
  /// | Releases | AES key |
  /// |---|---|
  /// | 0.16.2 and later | The SHA-256 digest of the secret |
  /// | 0.14 to 0.16.1 | The secret followed by the SHA-256 digest of the empty string, cut to 32 bytes |
  ///
  /// The 16-byte form of 0.13 and earlier is not supported. Accepting it would weaken the key of every cluster.
  package init(secret: [UInt8]) {
    defaultForm = Form(bytes: Array((secret + SHA256Digest(of: []).bytes).prefix(32)))
    forms = [defaultForm, Form(bytes: SHA256Digest(of: secret).bytes)]
  }
}

extension GossipKey: CustomStringConvertible, CustomReflectable {
  package var description: String { "GossipKey(\(defaultForm.bytes.count * 8) bits)" }
  package var customMirror: Mirror { Mirror(self, children: []) }
}
