import ErrorText
import KubernetesAPI
import SeededRandomness
import Testing

@Suite struct JSONTextTests {
  private static func parsed(_ text: String) throws -> JSONText {
    try JSONText(parsing: Array(text.utf8))
  }

  @Test(
    arguments: [
      (#"{"kind":"a}\"]","labels":{"type":[1,{"y":"\\"}]},"type":"n","spec":{}}"#, "n"),
      (#" { "type" : { "whole" : [ 1 ] } } "#, ["whole": [1]]),
      (#"{"\u0074ype":1,"t\"e":2}"#, 1),
      (#"{"type":1,"type":2}"#, 2),
      (#"{"other":"type","and":true}"#, JSONValue?.none),
      (#"["type",2]"#, JSONValue?.none),
    ] as [(String, JSONValue?)])
  func `An object member is looked up by name`(text: String, value: JSONValue?) throws {
    #expect(try Self.parsed(text)["type"]?.value == value)
  }

  @Test(arguments: [
    "", "{", #"{"a"#, #"{"a":"#, #"{"a":}"#, #"{"a":]}"#, #"{"a":{"b":1}"#, #"{"a":"b\"#,
    #"{"a":"b\""#,
    #"{"type":tru}"#, #"{"a":1}}"#, #"{"a":1 "b":2}"#, #"{,"a":1}"#, #"{"a":1,}"#,
  ])
  func `Truncated or unbalanced text is rejected`(text: String) {
    #expect(throws: JSONParsingError.self) {
      try Self.parsed(text)
    }
  }

  @Test(arguments: 0..<20)
  func `A special byte is detected at any offset in a string`(offset: Int) throws {
    let (head, tail) = (String(repeating: "!", count: offset), String(repeating: "#]", count: 9))
    for special in ["\"", "\\", "\n", "é", "\u{7F}", " "] {
      let value = JSONValue.string(head + special + tail)
      #expect(try JSONText(parsing: value.jsonBytes).value == value)
    }
    for (byte, reason) in [
      (0x00, .controlCharacter), (0x1F, .controlCharacter), (0x80, .invalidUTF8),
      (0xFF, .invalidUTF8), (0x22, .trailingBytes),
    ] as [(UInt8, JSONParsingError.Reason)] {
      let bytes = Array("\"\(head)".utf8) + [byte] + Array("\(tail)\"".utf8)
      let error = #expect(throws: JSONParsingError.self) { try JSONText(parsing: bytes) }
      #expect(error?.reason == reason)
    }
  }

  @Test func `Nesting is bounded`() {
    let text = #"{"a":"# + String(repeating: "[", count: 100_000)
    #expect(throws: JSONParsingError.self) {
      try Self.parsed(text)
    }
  }

  @Test func `An error gives the field path relative to the decoded value`() throws {
    let text = #"{"object":{"metadata":{},"spec":{"ports":[{"port":1},{"name":"a","port":[2]}]}}}"#
    let error = #expect(throws: DecodingError.self) {
      try Self.parsed(text)["object"]?.decode(Service.self)
    }
    #expect(error?.plainText == "spec.ports[1].port: must be an integer, not a list")
  }

  @Test(arguments: [0, 1, 64, 65, 5000])
  func `Dictionaries of any size survive a round trip`(count: Int) throws {
    let lists = Dictionary(uniqueKeysWithValues: (0..<count).map { ("k\"\($0)[", [$0, nil]) })
    #expect(try JSONValue(encoding: lists).decode([String: [Int?]].self) == lists)
  }

  @Test func `Member lookups agree with the fully decoded value`() throws {
    var generator = SeededGenerator(seed: 11)
    for _ in 0..<2000 {
      let value = Self.randomValue(depth: 5, using: &generator)
      let text = try JSONText(parsing: value.jsonBytes)
      #expect(text.value == value)
      #expect(try JSONValue(encoding: [value]) == [value])
      for name in ["type", "name", "a\"b"] { #expect(text[name]?.value == value[name]) }
    }
  }

  @Test func `Arbitrary bytes are either parsed or rejected`() {
    var generator = SeededGenerator(seed: 12)
    let alphabet = Array(#"{}[]",:\u01tpe.-fal "#.utf8) + [0, 0xC3, 0xFF]
    for _ in 0..<20_000 {
      let bytes = (0..<Int.random(in: 0...24, using: &generator)).compactMap { _ in
        alphabet.randomElement(using: &generator)
      }
      for bytes in [bytes, Array(#"{""#.utf8) + bytes + Array(#"":1}"#.utf8)] {
        guard let text = try? JSONText(parsing: bytes) else { continue }
        #expect(text["t"]?.value == text.value["t"])
      }
    }
  }

  private static func randomValue(depth: Int, using generator: inout SeededGenerator) -> JSONValue {
    let texts = ["", "name", "a\"b", "\\", "}", "[1", "é,:"]
    switch Int.random(in: 0..<(depth > 0 ? 8 : 4), using: &generator) {
    case 0: return .null
    case 1: return .bool(.random(using: &generator))
    case 2: return .integer(.random(in: -1000...1000, using: &generator))
    case 3: return .string(texts.randomElement(using: &generator) ?? "")
    case 4:
      return .array(
        (0..<Int.random(in: 0...3, using: &generator)).map { _ in
          randomValue(depth: depth - 1, using: &generator)
        })
    default:
      var object = JSONObject()
      for key in ["type", "object", "metadata", "name", "managedFields", "a\"b"]
      where Bool.random(using: &generator) {
        object[key] = randomValue(depth: depth - 1, using: &generator)
      }
      return .object(object)
    }
  }
}
