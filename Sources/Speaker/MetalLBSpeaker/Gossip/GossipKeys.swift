import FoundationEssentials
import Membership

/// Reads the gossip keys from the source specified in the options.
///
/// A key directory contains `secretkey`, which this node uses for encryption, and optionally `secretkey.1` and so on,
/// which are used only with speakers that encrypt with them. To rotate a key without interruption, add the new key as
/// `secretkey.1`, swap the two, and then remove the old key.
enum GossipKeys {
  enum Source: Sendable, Hashable {
    case unencrypted
    case secret([UInt8])
    case directory(String)

    init(_ options: GossipOptions) {
      if !options.secretDirectory.isEmpty {
        self = .directory(options.secretDirectory)
      } else if !options.secret.isEmpty {
        self = .secret(Array(options.secret.utf8))
      } else {
        self = .unencrypted
      }
    }
  }

  static let fileName = "secretkey"

  /// Returns the current keys, with the encryption key first. The result is empty if gossip is unencrypted, and nil if
  /// keys are configured but missing.
  static func read(_ source: Source) -> [GossipKey]? {
    switch source {
    case .unencrypted: return []
    case .secret(let secret): return [GossipKey(secret: secret)]
    case .directory(let path):
      let directory = URL(filePath: path)
      guard let first = readSecret(in: directory, named: fileName) else { return nil }
      let names = (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []
      let others = names.compactMap { name -> (Int, [UInt8])? in
        guard name.hasPrefix("\(fileName)."), let number = Int(name.dropFirst(fileName.count + 1)),
          let secret = readSecret(in: directory, named: name)
        else { return nil }
        return (number, secret)
      }
      return ([first] + others.sorted { $0.0 < $1.0 }.map(\.1)).map(GossipKey.init(secret:))
    }
  }

  /// Returns the raw contents of a secret file, or nil if the file is missing or empty.
  private static func readSecret(in directory: URL, named name: String) -> [UInt8]? {
    guard let data = try? Data(contentsOf: directory.appending(path: name)), !data.isEmpty else {
      return nil
    }
    return Array(data)
  }
}
