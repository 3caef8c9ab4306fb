#if canImport(Glibc)
  internal import Glibc
#else
  internal import Darwin
#endif

/// The maximum size in bytes of a manifest, a kubeconfig, a certificate or a token.
package let maximumFileSize = 32 << 20

/// Reads a file of at most ``maximumFileSize`` bytes.
package func readFile(_ path: String) throws(ClientConfigurationError) -> [UInt8] {
  let descriptor = open(path, O_RDONLY | O_CLOEXEC)
  guard descriptor >= 0 else {
    throw .unreadable(path: path, reason: String(cString: strerror(errno)))
  }
  defer { close(descriptor) }
  return try readToEnd(descriptor, name: path)
}

/// Reads at most ``maximumFileSize`` bytes from standard input.
package func readStandardInput() throws(ClientConfigurationError) -> [UInt8] {
  try readToEnd(STDIN_FILENO, name: "standard input")
}

private func readToEnd(_ descriptor: Int32, name: String) throws(ClientConfigurationError)
  -> [UInt8]
{
  var contents: [UInt8] = []
  var chunk = [UInt8](repeating: 0, count: 16 * 1024)
  while contents.count <= maximumFileSize {
    let count = read(descriptor, &chunk, chunk.count)
    if count < 0 && errno == EINTR { continue }
    guard count >= 0 else {
      throw .unreadable(path: name, reason: String(cString: strerror(errno)))
    }
    if count == 0 { return contents }
    contents += chunk[..<count]
  }
  throw .unreadable(path: name, reason: "it is larger than \(maximumFileSize >> 20) MiB")
}

func fileExists(_ path: String) -> Bool { access(path, F_OK) == 0 }
