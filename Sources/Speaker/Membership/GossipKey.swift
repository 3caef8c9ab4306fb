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
  /// The forms to try with a member whose form is unknown, starting with ``defaultForm``.
  let likelyForms: [Form]
  let allForms: [Form]

  /// Creates a key that has a single form. Returns nil if `bytes` is not 16, 24 or 32 bytes long.
  package init?(bytes: [UInt8]) {
    guard [16, 24, 32].contains(bytes.count) else { return nil }
    defaultForm = Form(bytes: bytes)
    likelyForms = [defaultForm]
    allForms = likelyForms
  }

  /// Derives the forms that the releases of upstream MetalLB derive from a secret. Each release supports only one.
  ///
  /// | Releases | AES key |
  /// |---|---|
  /// | 0.16.2 and later | The SHA-256 digest of the secret |
  /// | 0.14 to 0.16.1 | The secret followed by the SHA-256 digest of the empty string, cut to 32 bytes |
  /// | 0.13 and earlier | The same, cut to 16 bytes |
  ///
  /// The short form is weaker and exposes a part of the secret to brute force, so it is sent only to members that use it.
  package init(secret: [UInt8]) {
    let padded = secret + SHA256Digest(of: []).bytes
    defaultForm = Form(bytes: Array(padded.prefix(32)))
    likelyForms = [defaultForm, Form(bytes: SHA256Digest(of: secret).bytes)]
    allForms = likelyForms + [Form(bytes: Array(padded.prefix(16)))]
  }
}

extension GossipKey: CustomStringConvertible, CustomReflectable {
  package var description: String { "GossipKey(\(defaultForm.bytes.count * 8) bits)" }
  package var customMirror: Mirror { Mirror(self, children: []) }
}
