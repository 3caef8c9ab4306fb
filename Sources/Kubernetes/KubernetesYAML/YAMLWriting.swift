internal import CLibYAML
package import KubernetesAPI

extension JSONValue {
  /// Returns this value as a block-style YAML document, with members in their stored order. Strings that would be
  /// parsed as another type are quoted.
  package func yamlText() throws -> String {
    let emitter = try YAMLEmitter()
    try emitter.write(self)
    return emitter.text
  }
}

extension Sequence<JSONValue> {
  /// Returns a YAML stream with one document per value. The documents are separated by `---`.
  package func yamlDocuments() throws -> String {
    try map { try $0.yamlText() }.joined(separator: "---\n")
  }
}

/// Writes one document with libyaml.
private final class YAMLEmitter {
  private final class Output {
    var bytes: [UInt8] = []
  }

  private let emitter: UnsafeMutablePointer<yaml_emitter_t>
  private let output = Output()

  var text: String { String(decoding: output.bytes, as: UTF8.self) }

  init() throws {
    emitter = .allocate(capacity: 1)
    guard yaml_emitter_initialize(emitter) == 1 else {
      throw YAMLError(message: "out of memory")
    }
    yaml_emitter_set_encoding(emitter, YAML_UTF8_ENCODING)
    yaml_emitter_set_unicode(emitter, 1)
    yaml_emitter_set_width(emitter, -1)  // Never fold long lines.
    yaml_emitter_set_output(
      emitter,
      { output, bytes, count in
        guard let output, let bytes else { return 0 }
        Unmanaged<Output>.fromOpaque(output).takeUnretainedValue()
          .bytes.append(contentsOf: UnsafeBufferPointer(start: bytes, count: count))
        return 1
      }, Unmanaged.passUnretained(output).toOpaque())
  }

  deinit {
    yaml_emitter_delete(emitter)
    emitter.deallocate()
  }

  func write(_ value: JSONValue) throws {
    try emit { yaml_stream_start_event_initialize($0, YAML_UTF8_ENCODING) }
    try emit { yaml_document_start_event_initialize($0, nil, nil, nil, 1) }
    try emit(value)
    try emit { yaml_document_end_event_initialize($0, 1) }
    try emit { yaml_stream_end_event_initialize($0) }
  }

  private func emit(_ value: JSONValue) throws {
    switch value {
    case .null: try emitScalar("null", style: YAML_PLAIN_SCALAR_STYLE)
    case .bool(let flag): try emitScalar(flag ? "true" : "false", style: YAML_PLAIN_SCALAR_STYLE)
    case .integer, .double: try emitScalar(value.jsonText, style: YAML_PLAIN_SCALAR_STYLE)
    case .string(let text): try emit(text: text)
    case .array(let elements):
      let style = elements.isEmpty ? YAML_FLOW_SEQUENCE_STYLE : YAML_BLOCK_SEQUENCE_STYLE
      try emit { yaml_sequence_start_event_initialize($0, nil, nil, 1, style) }
      for element in elements { try emit(element) }
      try emit { yaml_sequence_end_event_initialize($0) }
    case .object(let object):
      let style = object.isEmpty ? YAML_FLOW_MAPPING_STYLE : YAML_BLOCK_MAPPING_STYLE
      try emit { yaml_mapping_start_event_initialize($0, nil, nil, 1, style) }
      for (name, member) in object {
        try emit(text: name)
        try emit(member)
      }
      try emit { yaml_mapping_end_event_initialize($0) }
    }
  }

  private func emit(text: String) throws {
    let style =
      text.contains("\n")
      ? YAML_LITERAL_SCALAR_STYLE
      : YAMLScalar.isString(text) ? YAML_ANY_SCALAR_STYLE : YAML_DOUBLE_QUOTED_SCALAR_STYLE
    try emitScalar(text, style: style)
  }

  private func emitScalar(_ text: String, style: yaml_scalar_style_t) throws {
    try text.utf8CString.withUnsafeBytes { bytes in
      try emit {
        yaml_scalar_event_initialize(
          $0, nil, nil, bytes.bindMemory(to: UInt8.self).baseAddress, Int32(bytes.count - 1), 1, 1,
          style)
      }
    }
  }

  /// Emits the event that `prepare` initializes.
  private func emit(_ prepare: (UnsafeMutablePointer<yaml_event_t>) -> Int32) throws {
    var event = yaml_event_t()
    guard prepare(&event) == 1, yaml_emitter_emit(emitter, &event) == 1 else {
      let problem = emitter.pointee.problem.map { String(cString: $0) }
      throw YAMLError(message: problem ?? "the value cannot be written as YAML")
    }
  }
}
