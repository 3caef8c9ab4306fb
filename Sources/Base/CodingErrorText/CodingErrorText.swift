extension DecodingError {
  /// The description with a Kubernetes-style field path, such as
  /// `spec.ports[0].port: must be an integer, not a string`.
  package var fieldDescription: String {
    switch self {
    case .typeMismatch(_, let context), .dataCorrupted(let context):
      context.codingPath.fieldPath + ": " + context.debugDescription
    case .valueNotFound(_, let context): context.codingPath.fieldPath + ": required value"
    case .keyNotFound(let key, let context):
      (context.codingPath + [key]).fieldPath + ": required value"
    @unknown default: "unexpected value"
    }
  }
}

extension EncodingError {
  /// The description with a Kubernetes-style field path.
  package var fieldDescription: String {
    switch self {
    case .invalidValue(_, let context):
      context.codingPath.fieldPath + ": " + context.debugDescription
    @unknown default: "cannot encode a value"
    }
  }
}

extension [any CodingKey] {
  fileprivate var fieldPath: String {
    var text = ""
    for key in self {
      if let index = key.intValue {
        text += "[\(index)]"
      } else {
        text += text.isEmpty ? key.stringValue : "." + key.stringValue
      }
    }
    return text.isEmpty ? "(root)" : text
  }
}

extension Error {
  /// The description of an error from decoding or encoding an object.
  package var codingText: String {
    switch self {
    case let error as DecodingError: error.fieldDescription
    case let error as EncodingError: error.fieldDescription
    default: "\(self)"
    }
  }
}
