import Testing

@testable import Reports

@Suite struct TerminalLayoutTests {
  private func sessions(node: String, address: String) -> TextTable {
    var table = TextTable(header: [
      "NODE", "PEER", "ADDRESS", "ASN", "STATE", "AGE", "SENT", "BFD", "LAST ERROR",
    ])
    table.add([node, "router-a", address, "64512", "Established", "4m", "8", "-", ""])
    table.add(
      [node, "router-b", address, "64513", "Active", "9s", "0", "Down", "connection refused"],
      below: "  next step: x")
    return table
  }

  @Test func `A column without room does not break the header or healthy rows`() {
    let table = sessions(node: "control-plane-1", address: "198.51.100.254")
    #expect(
      table.text(TerminalStyle(isTerminal: true, hasColor: false)).description == """
        NODE             PEER      ADDRESS         ASN    STATE        AGE  SENT  BFD
        control-plane-1  router-a  198.51.100.254  64512  Established  4m   8     -
        control-plane-1  router-b  198.51.100.254  64513  Active       9s   0     Down
          last error: connection refused
          next step: x

        """)
  }

  @Test func `A table fits every terminal and loses no value`() {
    let table = sessions(node: "worker-1.rack-7.example.com", address: "2001:db8:1234:5678::1")
    for width in 30...130 {
      let text = table.text(TerminalStyle(isTerminal: true, hasColor: false, width: width))
        .description
      #expect(text.split(separator: "\n").allSatisfy { $0.count <= width }, "\(text)")
      #expect(
        text.mentions(
          "router-b", "5678::1", "64513", "Active", "9s", "Down", "refused", "next step"),
        "\(text)")
    }
  }

  @Test(arguments: [(23, 80, 23), (24, 80, 22), (11, 81, 11), (12, 81, 11)])
  func `A screen omits only the lines that would make it scroll`(
    count: Int, length: Int, shown: Int
  ) {
    let style = TerminalStyle(isTerminal: true, hasColor: true)
    let line = style.error("\(String(repeating: "#", count: length))").description + "\n"
    let screen = style.screen(String(repeating: line, count: count))
    #expect(screen.count { $0 == "#" } == shown * length)
    #expect(screen.contains("--watch") == (shown < count))
  }
}
