import Foundation
import KubernetesAPI
import Testing

@testable import ClusterAccess

/// Tests the support bundle archive without a cluster.
@Suite struct SupportBundleArchiveTests {
  @Test func `The archive is in tar format`() throws {
    var archive = TarArchive(modificationTime: 1_700_000_000)
    archive.add("hello\n", path: "case/a.txt")
    let long = String(repeating: "n", count: 90)
    archive.add(String(repeating: "x", count: 1000), path: "\(long)/\(long)")
    let bytes = archive.bytes
    // The archive has two headers, two files (6 and 1000 bytes) padded to whole blocks, and two blocks of zeros.
    #expect(bytes.count == 512 * (1 + 1 + 1 + 2 + 2))
    #expect(bytes.prefix(10).elementsEqual("case/a.txt".utf8))
    #expect(bytes[257..<265].elementsEqual(Array("ustar".utf8) + [0] + Array("00".utf8)))
    #expect(bytes[512..<518].elementsEqual("hello\n".utf8))
    let sum = (0..<512).reduce(0) { $0 + (148..<156 ~= $1 ? 32 : Int(bytes[$1])) }
    #expect(Int(String(decoding: bytes[148..<154], as: UTF8.self), radix: 8) == sum)
    let second = bytes[1024...]
    #expect(second.prefix(91).elementsEqual(Array(long.utf8) + [0]))
    #expect(second[(1024 + 345)...].prefix(91).elementsEqual(Array(long.utf8) + [0]))
  }

  @Test(arguments: [
    ("password: secret", "password: (removed)"),
    ("password: \"two words\"\nholdTime: 90s", "password: (removed)\nholdTime: 90s"),
    (#"{"password":"x","myASN":1}"#, #"{"password":(removed),"myASN":1}"#),
    (#"{\"password\":\"x\"}"#, #"{\"password\":(removed)}"#),
    ("password: two words,b\nholdTime: 90s", "password: (removed)\nholdTime: 90s"),
    ("password: 'a''b'", "password: (removed)"),
    (#"{"password":"a\"b","myASN":1}"#, #"{"password":(removed),"myASN":1}"#),
    (#"{\"password\":\"a\\\"b\"}"#, #"{\"password\":(removed)}"#),
    (" neighbor 192.0.2.1 password x\n", " neighbor 192.0.2.1 password (removed)\n"),
    ("the router refused the password of peer a", "the router refused the password of peer a"),
    ("spec.password: is too long", "spec.password: is too long"),
    ("POST https://u:x@a.example:8443/x?x failed", "POST https://a.example:8443/(removed) failed"),
    (#"{"a":"Get \"http://[::1]?x\""}"#, #"{"a":"Get \"http://[::1]/(removed)\""}"#),
    ("proxy http://u:x/x@a.example", "proxy (removed)"),
    ("a\u{1B}[31m\r\u{202E}é\n", #"a\u{1b}[31m\u{d}\u{202e}é"# + "\n"),
  ])
  func `Only passwords and the secret parts of URLs are removed from text`(
    text: String, expected: String
  ) {
    #expect(BundleText.lines(text) == expected)
  }

  @Test func `A full archive keeps the end of oversized files and lists what is missing`() {
    var files = SupportBundle(sizeLimit: 20)
    files.add("0123456789", path: "first")
    files.add("one\ntwo\nthree\n", path: "second")
    files.add("more", path: "third", maximumSize: 0)
    files.addOmissionsFile(including: ["nodes: forbidden"])
    #expect(files.files.map(\.path) == ["first", "second", "missing.txt"])
    #expect(files.files[1].text == "three\n")
    let gaps = files.files[2].text.split(separator: "\n")
    #expect(gaps.map { $0.prefix { $0 != ":" } } == ["nodes", "second", "third"])
    #expect(gaps.contains { $0.contains("6 of 14") })
  }

  @Test func `Large objects displace neither small ones nor the logs`() throws {
    var bundle = SupportBundle(sizeLimit: 3000)
    let large: JSONValue = ["text": .string(String(repeating: "x", count: 2000))]
    try bundle.add(yaml: [large, ["name": "small"], large], path: "services.yaml")
    #expect(bundle.files.map(\.text) == ["---\nname: small\n"])
    #expect(bundle.omissions.count == 1)
    #expect(bundle.remainingBytes > 2000)
  }
}
