import Foundation
import Testing

@testable import MetalLBSpeaker

@Suite struct ExcludedInterfacesFileTests {
  @Test(arguments: [
    ("announcedInterfacesToExclude: [\"^docker.*\", \"^lo$\"]", ["^docker.*", "^lo$"]),
    ("announcedInterfacesToExclude:\n- ^veth.*\n", ["^veth.*"]),
    ("announcedInterfacesToExclude: []", []), ("announcedInterfacesToExclude:", []),
  ])
  func `Parses the list of interface patterns`(text: String, expected: [String]) throws {
    let file = try ExcludedInterfacesFile(yaml: text)
    #expect(file.patterns == expected)
    #expect(file.warning == nil)
  }

  @Test(arguments: [
    "announcedInterfacesToExclude: ^lo$", "announcedInterfacesToExclude: [[a]]",
    "announcedInterfacesToExclude: [", "- ^lo$", "text",
  ])
  func `Rejects malformed files`(text: String) {
    #expect(throws: (any Error).self) { try ExcludedInterfacesFile(yaml: text) }
  }

  @Test(arguments: ["", "# nothing\n", "---\n", "other: []", "{}"])
  func `A file without the list excludes nothing and causes a warning`(text: String) throws {
    let url = FileManager.default.temporaryDirectory.appending(
      path: "metallb-excludel2-\(UUID().uuidString)")
    defer { try? FileManager.default.removeItem(at: url) }
    try Data(text.utf8).write(to: url)
    let file = try ExcludedInterfacesFile(path: url.path)
    #expect(file.patterns == [])
    #expect(file.warning != nil)
  }

  @Test func `A missing file excludes nothing`() throws {
    let file = try ExcludedInterfacesFile(path: "/nonexistent/excludel2.yaml")
    #expect(file.patterns == [])
    #expect(file.warning == nil)
  }

  @Test func `The error names the invalid file`() {
    let directory = FileManager.default.temporaryDirectory.path
    let error = #expect(throws: InvalidFileError.self) {
      try ExcludedInterfacesFile(path: directory)
    }
    #expect(error?.description.hasPrefix("\(directory): ") == true)
  }
}
