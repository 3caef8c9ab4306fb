import Testing

@Suite struct DocumentedCommandsTests {
  @Test func `Each sh block is one script under the nearest heading`() {
    let page = DocumentedCommands(
      markdown: """
        # Title

        ```text
        # not a heading
        ```

        ## Install

        ```sh
        # a comment
        cat <<EOF
          indented

        EOF
        ```

        1. In a list:

            ```sh
            echo a \\
              b
            ```

        ### Verify

        ```sh
        true
        ```
        """)
    #expect(
      page.sections == [
        .init(
          heading: "Install",
          commands: ["# a comment\ncat <<EOF\n  indented\n\nEOF", "echo a \\\n  b"]),
        .init(heading: "Verify", commands: ["true"]),
      ])
  }
}
