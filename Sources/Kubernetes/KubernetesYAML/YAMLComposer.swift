internal import CLibYAML
internal import KubernetesAPI

extension YAMLNode {
  /// Parses the documents in a YAML stream. An empty document is returned as null.
  ///
  /// - Parameter limit: The maximum number of documents to parse.
  /// - Throws: ``YAMLError`` if the syntax is invalid, a mapping has duplicate keys, aliases would exhaust memory,
  ///   or nesting would overflow the stack.
  package static func documents(
    in text: String, limit: Int = .max
  ) throws(YAMLError) -> [YAMLNode] {
    guard YAMLAliasGuard(text).isWithinLimit else { throw .excessiveAliasing }
    var text = text
    return try text.withUTF8 { bytes in
      Result { () throws(YAMLError) in
        let composer = try YAMLComposer(bytes)
        var documents: [YAMLNode] = []
        while documents.count < limit, let document = try composer.nextDocument() {
          documents.append(document)
        }
        return documents
      }
    }.get()
  }
}

/// Builds nodes from libyaml's events.
private final class YAMLComposer {
  /// A node, with its size and height after aliases are expanded.
  private struct ComposedNode {
    var node: YAMLNode
    /// The number of values in the node, including the node itself.
    var valueCount: Int
    /// The number of nesting levels below the node.
    var height = 0

    mutating func add(_ part: Self) {
      // The sum cannot overflow: each part has at most `maximumNodeCount` values, and there are no more parts than
      // input bytes.
      valueCount &+= part.valueCount
      height = max(height, part.height + 1)
    }
  }

  private let parser: UnsafeMutablePointer<yaml_parser_t>
  private var anchors: [String: ComposedNode] = [:]
  /// The maximum number of values after alias expansion. The limit grows with the input size. Input without aliases
  /// cannot exceed it, because each value takes at least one byte.
  private let maximumNodeCount: Int

  /// - Parameter text: The UTF-8 input, which must outlive the composer.
  init(_ text: UnsafeBufferPointer<UInt8>) throws(YAMLError) {
    maximumNodeCount = text.count + 100_000
    parser = .allocate(capacity: 1)
    guard yaml_parser_initialize(parser) == 1 else {
      throw YAMLError(message: "out of memory")
    }
    yaml_parser_set_encoding(parser, YAML_UTF8_ENCODING)
    yaml_parser_set_input_string(parser, text.baseAddress, text.count)
    _ = try nextEvent()  // Skip the stream start event.
  }

  deinit {
    yaml_parser_delete(parser)
    parser.deallocate()
  }

  /// Returns the next document, or `nil` at the end of the stream.
  func nextDocument() throws(YAMLError) -> YAMLNode? {
    guard try nextEvent().kind != .streamEnd else { return nil }
    let document = try compose(nextEvent(), depth: 0)
    anchors = [:]
    _ = try nextEvent()  // Skip the document end event.
    return document.node
  }

  private func compose(_ event: Event, depth: Int) throws(YAMLError) -> ComposedNode {
    guard depth <= JSONValue.maximumDepth else {
      throw YAMLError(message: "nested too deeply", line: event.line, kind: .nesting)
    }
    var composed: ComposedNode
    switch event.kind {
    case .scalar(let scalar):
      composed = ComposedNode(
        node: YAMLNode(content: .scalar(scalar), line: event.line), valueCount: 1)
    case .sequenceStart: composed = try composeSequence(event, depth: depth)
    case .mappingStart: composed = try composeMapping(event, depth: depth)
    case .alias:
      guard let target = event.anchor.flatMap({ anchors[$0] }) else {
        throw YAMLError(message: "found undefined alias", line: event.line)
      }
      guard depth + target.height <= JSONValue.maximumDepth else {
        throw YAMLError(message: "nested too deeply", line: event.line, kind: .nesting)
      }
      return target
    case .streamEnd, .end, .other:
      throw YAMLError(message: "a value is missing", line: event.line)
    }
    guard composed.valueCount <= maximumNodeCount else { throw .excessiveAliasing }
    if let anchor = event.anchor { anchors[anchor] = composed }
    return composed
  }

  private func composeSequence(_ start: Event, depth: Int) throws(YAMLError) -> ComposedNode {
    var elements: [YAMLNode] = []
    var total = ComposedNode(
      node: YAMLNode(content: .sequence([]), line: start.line), valueCount: 1)
    var event = try nextEvent()
    while event.kind != .end {
      let element = try compose(event, depth: depth + 1)
      total.add(element)
      elements.append(element.node)
      event = try nextEvent()
    }
    total.node.content = .sequence(elements)
    return total
  }

  private func composeMapping(_ start: Event, depth: Int) throws(YAMLError) -> ComposedNode {
    var members: [(key: YAMLNode, value: YAMLNode)] = []
    var lines: [String: Int] = [:]
    var total = ComposedNode(node: YAMLNode(content: .mapping([]), line: start.line), valueCount: 1)
    var event = try nextEvent()
    while event.kind != .end {
      let key = try compose(event, depth: depth + 1)
      if let name = key.node.text, let line = lines.updateValue(event.line, forKey: name) {
        throw YAMLError(
          message: "duplicate key \"\(name)\"", line: line, kind: .duplicateKey(name))
      }
      let value = try compose(nextEvent(), depth: depth + 1)
      total.add(key)
      total.add(value)
      members.append((key.node, value.node))
      event = try nextEvent()
    }
    total.node.content = .mapping(members)
    return total
  }

  private func nextEvent() throws(YAMLError) -> Event {
    var event = yaml_event_t()
    guard yaml_parser_parse(parser, &event) == 1 else { throw YAMLError(parser.pointee) }
    defer { yaml_event_delete(&event) }
    return Event(event)
  }
}

/// The parts of a libyaml event that we read.
private struct Event {
  enum Kind: Equatable {
    case scalar(YAMLScalar)
    case alias
    case sequenceStart
    case mappingStart
    /// The end of a sequence or mapping.
    case end
    case streamEnd
    case other
  }

  var kind: Kind
  /// The anchor that the node defines or that the alias refers to.
  var anchor: String?
  var line: Int

  init(_ event: yaml_event_t) {
    line = Int(event.start_mark.line) + 1
    switch event.type {
    case YAML_SCALAR_EVENT:
      let scalar = event.data.scalar
      let bytes = UnsafeBufferPointer(start: scalar.value, count: scalar.length)
      kind = .scalar(
        YAMLScalar(
          text: String(decoding: bytes, as: UTF8.self),
          isPlain: scalar.style == YAML_PLAIN_SCALAR_STYLE,
          tag: scalar.tag.map { String(cString: $0) }))
      anchor = scalar.anchor.map { String(cString: $0) }
    case YAML_ALIAS_EVENT:
      kind = .alias
      anchor = event.data.alias.anchor.map { String(cString: $0) }
    case YAML_SEQUENCE_START_EVENT:
      kind = .sequenceStart
      anchor = event.data.sequence_start.anchor.map { String(cString: $0) }
    case YAML_MAPPING_START_EVENT:
      kind = .mappingStart
      anchor = event.data.mapping_start.anchor.map { String(cString: $0) }
    case YAML_SEQUENCE_END_EVENT, YAML_MAPPING_END_EVENT: kind = .end
    case YAML_STREAM_END_EVENT: kind = .streamEnd
    default: kind = .other
    }
  }
}

extension YAMLError {
  fileprivate init(_ parser: yaml_parser_t) {
    let problem = parser.problem.map { String(cString: $0) } ?? "out of memory"
    let line = Int(parser.problem_mark.line) + 1
    switch parser.error {
    case YAML_SCANNER_ERROR: self.init(message: problem, line: line, kind: .scanner)
    case YAML_PARSER_ERROR: self.init(message: problem, line: line, kind: .parser)
    default: self.init(message: problem)
    }
  }
}
