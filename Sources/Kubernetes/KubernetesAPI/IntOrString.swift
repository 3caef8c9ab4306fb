/// `intstr.IntOrString`, such as a port that is specified by number or by name.
package enum IntOrString: Sendable, Hashable, CustomStringConvertible {
  case int(Int)
  case string(String)

  package var description: String {
    switch self {
    case .int(let value): String(value)
    case .string(let value): value
    }
  }
}

extension IntOrString: Codable, ExpressibleByIntegerLiteral, ExpressibleByStringLiteral {
  package init(integerLiteral value: Int) { self = .int(value) }
  package init(stringLiteral value: String) { self = .string(value) }

  package init(from decoder: any Decoder) throws {
    if let value = try JSONValue(from: decoder).integerValue {
      self = .int(Int(value))
    } else {
      self = .string(try String(from: decoder))
    }
  }

  package func encode(to encoder: any Encoder) throws {
    switch self {
    case .int(let value): try value.encode(to: encoder)
    case .string(let value): try value.encode(to: encoder)
    }
  }
}
