import CLibCrypto

/// A failed OpenSSL operation and the reason for the failure.
package struct CryptographyError: Error, Hashable, CustomStringConvertible {
  package var description: String

  /// Reads the reason from this thread's OpenSSL error queue, and clears the queue.
  init(_ operation: String) {
    let reason = ERR_reason_error_string(ERR_peek_last_error()).map { String(cString: $0) }
    ERR_clear_error()
    description = reason.map { "\(operation): \($0)" } ?? operation
  }
}

/// Returns the DER output of one of OpenSSL's `i2d` functions, or `nil` if the function fails.
func derEncoded(
  _ write: (UnsafeMutablePointer<UnsafeMutablePointer<UInt8>?>?) -> Int32
) -> [UInt8]? {
  let length = write(nil)
  guard length > 0 else { return nil }
  return [UInt8](unsafeUninitializedCapacity: Int(length)) { buffer, count in
    var next = buffer.baseAddress
    count = Int(write(&next))
  }
}

/// Returns the output of one of OpenSSL's `PEM_write_bio` functions, or `nil` if the function fails.
func pemEncoded(_ write: (OpaquePointer) -> Int32) -> String? {
  guard let memory = BIO_new(BIO_s_mem()) else { return nil }
  defer { BIO_free(memory) }
  guard write(memory) == 1 else { return nil }
  var start: UnsafeMutablePointer<CChar>?
  let length = libcrypto_memory(memory, &start)
  let bytes = UnsafeRawBufferPointer(start: start, count: Int(length))
  return String(decoding: bytes, as: UTF8.self)
}

/// Calls `body` with a memory BIO that reads from `bytes`.
func withMemoryBIO<Result>(_ bytes: [UInt8], _ body: (OpaquePointer) -> Result) -> Result? {
  bytes.withUnsafeBytes { buffer in
    guard let count = Int32(exactly: buffer.count),
      let memory = BIO_new_mem_buf(buffer.baseAddress, count)
    else { return nil }
    defer { BIO_free(memory) }
    return body(memory)
  }
}
