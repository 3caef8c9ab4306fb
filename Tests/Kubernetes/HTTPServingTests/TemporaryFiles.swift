import Glibc

@testable import HTTPServing

/// A temporary directory that is removed when this object is released.
final class TemporaryDirectory {
  let path: String

  init() throws {
    var template = Array("/tmp/metallb-test-XXXXXX".utf8CString)
    guard mkdtemp(&template) != nil else { throw FileError(errorCode: errno) }
    path = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
  }

  deinit {
    for name in ["tls.crt", "tls.key"] { unlink("\(path)/\(name)") }
    rmdir(path)
  }
}

struct FileError: Error {
  var errorCode: Int32
}

extension String {
  func write(toPath path: String) throws {
    guard let file = fopen(path, "w") else { throw FileError(errorCode: errno) }
    defer { fclose(file) }
    guard fputs(self, file) >= 0 else { throw FileError(errorCode: errno) }
  }
}

/// A PEM-encoded certificate and key, as stored in a TLS Secret.
struct PEMPair {
  var certificate: String
  var key: String

  init(name: String) throws {
    (certificate, key) = try SelfSignedCertificate.generatePEM(name: name, at: currentUnixTime())
  }

  func write(to directory: String) throws {
    try certificate.write(toPath: directory + "/tls.crt")
    try key.write(toPath: directory + "/tls.key")
  }
}
