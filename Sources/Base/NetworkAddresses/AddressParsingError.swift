/// An error from parsing a pool's CIDR block, address range or single address.
package enum AddressParsingError: Error, Hashable {
  case malformedAddress(String)
  case malformedPrefixLength(String, AddressFamily)
  case missingPrefixLength(IPAddress)
  case mixedFamilies(IPAddress, IPAddress)
  case reversedRange(IPAddress, IPAddress)
}

extension AddressParsingError: CustomStringConvertible {
  package var description: String {
    switch self {
    case .malformedAddress(let text):
      "\"\(text)\" is not a valid IP address\(text.strayCharacterHint)"
    case .malformedPrefixLength(let text, let family):
      "\"\(text)\" is not a valid \(family) prefix length: must be between 0 and \(family.bitWidth)\(text.strayCharacterHint)"
    case .missingPrefixLength(let address):
      "\(address) has no prefix length: use \(CIDRBlock(address)) for a single address"
    case .mixedFamilies(let first, let last):
      "the range from \(first) to \(last) mixes IPv4 and IPv6"
    case .reversedRange(let first, let last):
      "the start of the range, \(first), is greater than its end, \(last)"
    }
  }
}
