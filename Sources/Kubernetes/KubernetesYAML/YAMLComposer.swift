internal import CLibYAML
internal import KubernetesAPI

extension YAMLNode {
  /// Parses the documents in a YAML stream, and skips those that are empty.
  ///
  /// - Parameter bytes: The stream in UTF-8, or in UTF-16 with a byte order mark.
  /// - Throws: ``YAMLError`` if the syntax is invalid, a mapping has duplicate keys, aliases would exhaust memory,
  ///   or nesting would overflow the stack.
  package static func documents(in bytes: [UInt8]) throws(YAMLError) -> [YAMLNode] {
    guard !bytes.isEmpty else { return [] }
    return try bytes.withUnsafeBufferPointer { bytes in
      Result { () throws(YAMLError) in try YAMLComposer(bytes).documents() }
    }.get()
  }
}

/// Builds nodes from libyaml's events.
private final class YAMLComposer {
  /// The maximum number of values that aliases and merge keys copy, in all documents together.
  private static let maximumCopiedValues = 500_000

  private let input: UnsafeBufferPointer<UInt8>
  private let parser: UnsafeMutablePointer<yaml_parser_t>
  private var anchors: [String: YAMLNode] = [:]
  private var copiedValues = 0

  /// - Parameter input: The stream, which must outlive the composer.
  init(_ input: UnsafeBufferPointer<UInt8>) throws(YAMLError) {
    self.input = input
    parser = .allocate(capacity: 1)
    guard yaml_parser_initialize(parser) == 1 else {
      throw YAMLError(message: "out of memory")
    }
    yaml_parser_set_input_string(parser, input.baseAddress, input.count)
  }

  deinit {
    yaml_parser_delete(parser)
    parser.deallocate()
  }

  func documents() throws(YAMLError) -> [YAMLNode] {
    var documents: [YAMLNode] = []
    _ = try nextEvent()  // Skip the stream start event.
    while try nextEvent().type != YAML_STREAM_END_EVENT {
      let start = try nextEvent()
      let document = try compose(start, depth: 0)
      if document.value != .null { documents.append(document) }
      anchors = [:]
      _ = try nextEvent()  // Skip the document end event.
      // As in kubectl, a file that starts with JSON needs no `---` between its objects. jq prints none.
      if start.isFlowMapping, documents.first?.line == 1,
        case .scalar(let key)? = document.children.first?.content, !key.isPlain
      {
        parser.pointee.state = YAML_PARSE_IMPLICIT_DOCUMENT_START_STATE
      }
    }
    return documents
  }

  private func compose(_ event: Event, depth: Int) throws(YAMLError) -> YAMLNode {
    try checkDepth(depth, line: event.line)
    let content: YAMLNode.Content
    switch event.type {
    case YAML_SCALAR_EVENT: content = .scalar(event.scalar)
    case YAML_SEQUENCE_START_EVENT: content = .sequence(try composeElements(depth: depth + 1))
    case YAML_MAPPING_START_EVENT: content = .mapping(try composeMembers(depth: depth + 1))
    case YAML_ALIAS_EVENT:
      guard let target = event.anchor.flatMap({ anchors[$0] }) else {
        throw YAMLError(message: "found undefined alias", line: event.line)
      }
      try checkCopy(of: target, depth: depth, line: event.line)
      return target
    default: throw YAMLError(message: "a value is missing", line: event.line)
    }
    let node = YAMLNode(content: content, line: event.line)
    if let anchor = event.anchor { anchors[anchor] = node }
    return node
  }

  /// Applies the limits to the expansion of an alias. A scalar counts once more for every 64 bytes.
  private func checkCopy(of node: YAMLNode, depth: Int, line: Int) throws(YAMLError) {
    try checkDepth(depth, line: line)
    try countCopies(1 + (node.text?.utf8.count ?? 0) / 64, line: line)
    for child in node.children { try checkCopy(of: child, depth: depth + 1, line: line) }
  }

  private func checkDepth(_ depth: Int, line: Int) throws(YAMLError) {
    guard depth > JSONValue.maximumDepth else { return }
    throw YAMLError(message: "nested more than \(JSONValue.maximumDepth) levels deep", line: line)
  }

  private func countCopies(_ count: Int, line: Int) throws(YAMLError) {
    copiedValues += count
    guard copiedValues > Self.maximumCopiedValues else { return }
    throw YAMLError(
      message:
        "aliases (*name) copy more than \(Self.maximumCopiedValues) values: use fewer aliases",
      line: line)
  }

  private func composeElements(depth: Int) throws(YAMLError) -> [YAMLNode] {
    var elements: [YAMLNode] = []
    while case let event = try nextEvent(), event.type != YAML_SEQUENCE_END_EVENT {
      elements.append(try compose(event, depth: depth))
    }
    return elements
  }

  private typealias Member = (key: YAMLNode, value: YAMLNode)

  private func composeMembers(depth: Int) throws(YAMLError) -> [Member] {
    var members: [Member] = []
    var lines: [String: Int] = [:]
    while case let event = try nextEvent(), event.type != YAML_MAPPING_END_EVENT {
      let key = try compose(event, depth: depth)
      let value = try compose(nextEvent(), depth: depth)
      if case .scalar(let scalar) = key.content, scalar.isMergeKey {
        members += try mergedMembers(of: value, line: event.line)
      } else if let name = key.text, let line = lines.updateValue(event.line, forKey: name) {
        throw YAMLError(message: "duplicate key \"\(name)\": remove one of them", line: line)
      } else {
        members.append((key, value))
      }
    }
    guard members.count > lines.count else { return members }
    // The last value wins, as in kubectl. Unlike in the YAML specification, `<<` overrides the keys before it.
    var names = Set<String>()
    let winners = members.reversed().filter {
      $0.key.text.map { names.insert($0).inserted } ?? true
    }
    return winners.reversed()
  }

  /// Returns the members that a merge key adds (https://yaml.org/type/merge.html), from lowest to highest precedence.
  private func mergedMembers(of value: YAMLNode, line: Int) throws(YAMLError) -> [Member] {
    var sources = [value]
    if case .sequence(let elements) = value.content { sources = elements }
    var merged: [Member] = []
    for source in sources.reversed() {
      guard case .mapping(let members) = source.content else {
        throw YAMLError(message: "<< must be a mapping or a list of mappings", line: line)
      }
      try countCopies(members.count, line: line)
      merged += members
    }
    return merged
  }

  private func nextEvent() throws(YAMLError) -> Event {
    var event = yaml_event_t()
    guard yaml_parser_parse(parser, &event) == 1 else { throw parserError }
    defer { yaml_event_delete(&event) }
    return Event(event)
  }

  private var parserError: YAMLError {
    let problem = parser.pointee.problem.map { String(cString: $0) } ?? "out of memory"
    guard parser.pointee.error == YAML_READER_ERROR else {
      let fix = problem.hasSuffix("<document start>") ? ": separate objects with a --- line" : ""
      return YAMLError(message: problem + fix, line: Int(parser.pointee.problem_mark.line) + 1)
    }
    let lineBreaks = input.prefix(parser.pointee.problem_offset).count { $0 == UInt8(ascii: "\n") }
    return YAMLError(
      message: "\(problem): save the file as plain text in UTF-8", line: lineBreaks + 1)
  }
}

/// The parts of a libyaml event that we read.
private struct Event {
  var type: yaml_event_type_t
  var line: Int
  /// The anchor that the node defines or that the alias refers to.
  var anchor: String?
  /// The value of a scalar event.
  var scalar = YAMLScalar(text: "", isPlain: true)
  var isFlowMapping = false

  init(_ event: yaml_event_t) {
    type = event.type
    line = Int(event.start_mark.line) + 1
    switch type {
    case YAML_SCALAR_EVENT:
      let data = event.data.scalar
      let bytes = UnsafeBufferPointer(start: data.value, count: data.length)
      scalar = YAMLScalar(
        text: String(decoding: bytes, as: UTF8.self),
        isPlain: data.style == YAML_PLAIN_SCALAR_STYLE,
        tag: data.tag.map { String(cString: $0) })
      anchor = data.anchor.map { String(cString: $0) }
    case YAML_ALIAS_EVENT: anchor = event.data.alias.anchor.map { String(cString: $0) }
    case YAML_SEQUENCE_START_EVENT:
      anchor = event.data.sequence_start.anchor.map { String(cString: $0) }
    case YAML_MAPPING_START_EVENT:
      anchor = event.data.mapping_start.anchor.map { String(cString: $0) }
      isFlowMapping = event.data.mapping_start.style == YAML_FLOW_MAPPING_STYLE
    default: break
    }
  }
}
