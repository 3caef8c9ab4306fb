import KubernetesAPI
import KubernetesYAML
import Testing

@Suite struct YAMLTests {
  @Test func `A manifest is parsed the way Kubernetes parses it`() throws {
    let text = """
      apiVersion: v1
      data:
        number: 12
        text: "12"
        octal: 0x10
        float: 1.5
        yes: true
        quoted: 'true'
        nothing: ~
        empty:
        list: [a, 1]
        literal: |
          two
          lines
      """
    #expect(
      try JSONValue(yaml: text) == [
        "apiVersion": "v1",
        "data": [
          "number": 12, "text": "12", "octal": 16, "float": 1.5, "true": true, "quoted": "true",
          "nothing": nil, "empty": nil, "list": ["a", 1], "literal": "two\nlines",
        ],
      ])
  }

  @Test(arguments: ["1234:1", "65000:65535", "1:30:00", "-1:2", "1:2.5"])
  func `Base-60 numbers are parsed as strings`(scalar: String) throws {
    #expect(
      try JSONValue(yaml: "a: \(scalar)\nb: [\(scalar)]") == [
        "a": .string(scalar), "b": [.string(scalar)],
      ])
  }

  @Test func `Documents are split, and empty ones are skipped`() throws {
    #expect(
      try JSONValue.documents(yaml: "---\na: 1\n---\n---\n# nothing\n---\nb: 2\n") == [
        ["a": 1], ["b": 2],
      ])
    #expect(try JSONValue(yaml: "") == .null)
    #expect(throws: YAMLError.self) { try JSONValue(yaml: "a: 1\n---\nb: 2") }
  }

  static let errorCases: [(String, String)] = [
    ("a: 1\na: 2\n", "key \"a\""),
    ("a: [1\n", "line 2"),
    ("a: b: c\n", "line 1"),
    ("\ta: 1\n", "line 1"),
    ("? [a]\n: 1\n", "a key must be a string"),
    ("a:\n  <<: text\n", "line 2: << must be a mapping"),
    ("a: {<<: [{b: 1}, 2]}", "<< must be a mapping"),
    ("a: {<<: {b: 1}, c: 1, c: 2}", "key \"c\""),
    ("~: 1", "a key must be a string"),
    ("a: .inf", "quote the value"),
    ("a: !!binary aGk=", "!!binary"),
    ("a: 1\nb: \u{1a}", "line 2: control characters"),
  ]

  /// The expected values are the output of kubectl 1.34.
  static let kubectlResults: [(String, JSONValue)] = [
    ("{<<: {a: 2, b: 3}, a: 1}", ["a": 1, "b": 3]),
    ("{a: 1, <<: {a: 2, b: 3}}", ["a": 2, "b": 3]),
    ("{<<: [{a: 2}, {a: 3, b: 3}]}", ["a": 2, "b": 3]),
    ("{<<: {a: 2}, <<: {a: 3, b: 3}}", ["a": 3, "b": 3]),
    ("{'<<': {a: 2}}", ["<<": ["a": 2]]),
    ("{!!merge <<: {a: 2}}", ["a": 2]),
    ("[y, N, -.5, 0X1F, !!int '5', !!str 5]", [true, false, -0.5, 31, 5, "5"]),
    ("[1_000, 0o17, 017, 08, 1e3, +.5, 1., 0b11]", [1000, 15, 15, 8, 1000, 0.5, 1, 3]),
    ("[1.2.3, 1e, 1-2, ., 0x, 0x1p3, 0xg]", ["1.2.3", "1e", "1-2", ".", "0x", "0x1p3", "0xg"]),
    ("18446744073709551615", 1.8446744073709552e19),
    ("{yes: 1, 010: 2, 1.10: 3}", ["true": 1, "8": 2, "1.1": 3]),
  ]

  @Test(arguments: kubectlResults)
  func `Merge keys, scalars and keys are resolved as in kubectl`(text: String, value: JSONValue)
    throws
  {
    #expect(try JSONValue(yaml: text) == value)
  }

  @Test func `A list without items is empty, and items that are not a list are rejected`() throws {
    #expect(try JSONValue.objects(manifest: "kind: List\nitems:") == [])
    #expect(throws: YAMLError.self) {
      try JSONValue.objects(manifest: "kind: List\nitems:\n  kind: A")
    }
  }

  @Test(arguments: errorCases)
  func `An error identifies its line or cause`(text: String, part: String) {
    let error = #expect(throws: YAMLError.self) { try JSONValue(yaml: text) }
    #expect(error?.description.contains(part) == true, "\(error?.description ?? "")")
  }

  static let roundTripValues: [JSONValue] = [
    nil, true, 1, -5, 1.25, "", "text", "true", "no", "null", "~", "12", "0x1f", "1e3", "1.5",
    " padded ", "y", "N", "-.5", "0X1F", "1e999", "99999999999999999999",
    "a: b", "# no comment", "- item", "multi\nline\n", "tab\there", "é😀", "2026-11-20",
    "2026-11-20T23:01:42Z",
    "=", "<<", "*a", "&a", "!x", "%p", "@q", "`r", "{}", "[]", ",",
    [], [:], [[], [:], [1, [2]]], ["a": ["b": ["c": [["d": 1], "e"]]]],
    ["true": 1, "12": 2, "": 3, "on": 4, "010": 5, "<<": 6],
  ]

  @Test(arguments: roundTripValues)
  func `Values survive a round trip through YAML`(value: JSONValue) throws {
    let text = try value.yamlText()
    #expect(try JSONValue.documents(yaml: text).first ?? .null == value, "\(text)")
    let nested: JSONValue = ["member": value, "list": [value]]
    #expect(try JSONValue(yaml: nested.yamlText()) == nested)
  }

  @Test func `Output preserves member order and uses block style`() throws {
    let value: JSONValue = [
      "kind": "ConfigMap", "apiVersion": "v1", "data": ["config": "a: 1\nb: 2\n"],
    ]
    #expect(
      try value.yamlText()
        == "kind: ConfigMap\napiVersion: v1\ndata:\n  config: |\n    a: 1\n    b: 2\n")
    #expect(try [["a": 1], ["b": 2]].yamlDocuments() == "a: 1\n---\nb: 2\n")
  }

  @Test(arguments: ["", " ", "\n", "\r\n\r\n", "\n---\n"])
  func `JSON objects need no separator`(_ separator: String) throws {
    let text = [#"{"a":1}"#, "{\n  \"b\": 2\n}", #"{"c": [3]}"#].joined(separator: separator)
    #expect(try JSONValue.documents(yaml: text) == [["a": 1], ["b": 2], ["c": [3]]])
  }

  @Test(arguments: [
    "{a: 1}\n{b: 2}", "  \"a\": 1\n\"b\": 2", #"{"a": 1}, {"b": 2}"#, "---\n{\"a\": 1}\n{\"b\": 2}",
  ])
  func `Other documents need a separator`(_ text: String) {
    #expect(throws: YAMLError.self) { try JSONValue.documents(yaml: text) }
  }
}
