import KubernetesAPI
import SeededRandomness
import Testing

@Suite struct JSONValueTests {
  struct ParsingCase: CustomTestStringConvertible {
    var text: String
    var value: JSONValue
    /// The serialized form of the value, if it differs from `text`.
    var canonicalText: String?
    var testDescription: String { text }
  }

  static let parsingCases: [ParsingCase] = [
    ParsingCase(text: "null", value: .null),
    ParsingCase(text: "true", value: true),
    ParsingCase(text: " [ 1 , 2 ] ", value: [1, 2], canonicalText: "[1,2]"),
    ParsingCase(text: "-0", value: 0, canonicalText: "0"),
    ParsingCase(text: "9223372036854775807", value: .integer(.max)),
    ParsingCase(text: "-9223372036854775808", value: .integer(.min)),
    ParsingCase(
      text: "9223372036854775808", value: .double(9_223_372_036_854_775_808),
      canonicalText: "9.223372036854776e+18"),
    ParsingCase(text: "1.5e3", value: .double(1500), canonicalText: "1500"),
    ParsingCase(text: "0.25", value: .double(0.25)),
    ParsingCase(
      text: #""a\"\\\/\b\f\n\r\t""#, value: "a\"\\/\u{8}\u{c}\n\r\t",
      canonicalText: #""a\"\\/\b\f\n\r\t""#),
    ParsingCase(text: #""\u00e9\ud83d\ude00""#, value: "é😀", canonicalText: "\"é😀\""),
    ParsingCase(text: #""\ud83dx""#, value: "\u{FFFD}x", canonicalText: "\"\u{FFFD}x\""),
    ParsingCase(text: #""\ud83d\u0041""#, value: "\u{FFFD}A", canonicalText: "\"\u{FFFD}A\""),
    ParsingCase(text: #""\u0001""#, value: "\u{1}"),
    ParsingCase(text: #"{"b":{},"a":[]}"#, value: ["b": [:], "a": []]),
    ParsingCase(text: #"{"a":1,"a":2}"#, value: ["a": 2], canonicalText: #"{"a":2}"#),
  ]

  @Test(arguments: parsingCases)
  func `JSON text is parsed and then written in canonical form`(row: ParsingCase) throws {
    let value = try JSONValue(parsing: row.text)
    #expect(value == row.value)
    #expect(value.jsonText == row.canonicalText ?? row.text)
    #expect(try JSONValue(parsing: value.jsonText) == value)
    #expect(try JSONValue(parsing: value.prettyPrinted()) == value)
  }

  static let malformedTexts: [(String, JSONParsingError.Reason)] = [
    ("", .unexpectedEnd),
    ("{", .unexpectedEnd),
    ("\"a", .unexpectedEnd),
    ("\"\\u12", .unexpectedEnd),
    ("[1,]", .unexpectedByte(UInt8(ascii: "]"))),
    ("{,}", .unexpectedByte(UInt8(ascii: ","))),
    ("{\"a\" 1}", .unexpectedByte(UInt8(ascii: "1"))),
    ("nul1", .unexpectedByte(UInt8(ascii: "1"))),
    ("01", .invalidNumber),
    ("1.", .invalidNumber),
    ("1e", .invalidNumber),
    ("-", .invalidNumber),
    ("1e999", .invalidNumber),
    ("\"\\x\"", .invalidEscape),
    ("\"\\u12g4\"", .invalidEscape),
    ("\"\n\"", .controlCharacter),
    ("1 2", .trailingBytes),
  ]

  @Test(arguments: malformedTexts)
  func `Malformed text is rejected with the reason`(
    text: String, reason: JSONParsingError.Reason
  ) {
    let error = #expect(throws: JSONParsingError.self) { try JSONValue(parsing: text) }
    #expect(error?.reason == reason)
  }

  @Test func `Nesting is bounded`() {
    let deep = String(repeating: "[", count: 100_000)
    let error = #expect(throws: JSONParsingError.self) { try JSONValue(parsing: deep) }
    #expect(error?.reason == .unexpectedEnd)
  }

  @Test func `A value that is nested too deeply hides no other value`() throws {
    let deep = String(repeating: #"{"}":"#, count: 600) + "[]" + String(repeating: "}", count: 600)
    let list = try JSONValue(parsing: #"[{"fields": \#(deep), "name": "a"}, {"name": "b"}]"#)
    #expect(list.arrayValue?.map { $0["name"] } == ["a", "b"])
  }

  @Test func `Strings must be UTF-8`() {
    let error = #expect(throws: JSONParsingError.self) {
      try JSONValue(parsing: [UInt8(ascii: "\""), 0xFF, UInt8(ascii: "\"")])
    }
    #expect(error?.reason == .invalidUTF8)
  }

  @Test func `Arbitrary bytes either parse or throw`() {
    var generator = SeededGenerator(seed: 7)
    let alphabet = Array(#"{}[]",:\u0123456789.eE+-truefalsn "#.utf8) + [0, 0xC3, 0xFF]
    for _ in 0..<20_000 {
      let bytes = (0..<Int.random(in: 0...24, using: &generator)).compactMap { _ in
        alphabet.randomElement(using: &generator)
      }
      if let value = try? JSONValue(parsing: bytes) {
        #expect((try? JSONValue(parsing: value.jsonBytes)) == value)
      }
    }
  }

  @Test func `Equality ignores member order and compares numbers by value`() {
    let left: JSONValue = ["a": 1, "b": [1, 2.0]]
    let right: JSONValue = ["b": [1.0, 2], "a": .double(1)]
    #expect(left == right)
    #expect(left.hashValue == right.hashValue)
    #expect(left != ["a": 1, "b": [2, 1]])
    #expect(left != ["a": 1])
  }

  @Test func `Members can be read, created and removed by path`() {
    var value: JSONValue = [:]
    value[path: ["spec", "template", "name"]] = "x"
    #expect(value == ["spec": ["template": ["name": "x"]]])
    value[path: ["spec", "absent", "deep"]] = nil
    #expect(value == ["spec": ["template": ["name": "x"]]])
    value[path: ["spec", "template", "name"]] = nil
    #expect(value == ["spec": ["template": [:]]])
  }
}
