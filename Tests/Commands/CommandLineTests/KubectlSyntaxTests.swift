import ArgumentParser
import KubernetesAPI
import Testing

@testable import KubectlPlugin

/// Tests that the user-facing commands accept kubectl's spellings.
@Suite(.timeLimit(.minutes(2))) struct KubectlSyntaxTests {
  private func words(_ line: String) -> [String] { line.split(separator: " ").map(String.init) }

  @Test(arguments: [
    ("explain svc web -nshop -ojson", "explain svc web --namespace=shop --output=json"),
    ("-n shop explain Service/web -o=json", "explain Service/web --namespace=shop --output=json"),
    (
      "-n status explain -o json --watch=false --wait=false -- shop/web",
      "explain shop/web --namespace=status --output=json"
    ),
    ("status svc web -Aojson", "status svc web --all-namespaces --output=json"),
    ("status service/web -A=true -o json", "status service/web --all-namespaces --output=json"),
    ("peers --wait", "peers --wait=5m"), ("--wait peers", "peers --wait=5m"),
    ("peers --wait 5m", "peers --wait=5m"), ("peers --wait=true", "peers --wait=5m"),
    ("peers --wait -A", "peers --wait=5m --all-namespaces"),
    ("render install --create-namespace=false", "render install --no-create-namespace"),
    ("install --dry-run=server --wait", "install --dry-run --wait"),
  ])
  func `A kubectl spelling is translated to the long form`(line: String, longForm: String) throws {
    #expect(Invocation(words(line), root: PluginCommand.self).arguments == words(longForm))
    // Otherwise, leading options would imply the speaker command in a speaker's Pod.
    #expect(PluginCommand.recognizes(words(line)))
    _ = try PluginCommand.parseAsRoot(words(longForm))
  }

  @Test(arguments: [
    ("stauts", "Did you mean 'status'?"), ("-n shop explian web", "Did you mean 'explain'?"),
    ("render instlal", "Did you mean 'install'?"), ("xyzzy", "Unknown command 'xyzzy'."),
    ("status --wach", "Did you mean '--watch'?"),
    ("status --namspace shop", "Did you mean '--namespace'?"),
    ("status -l app=web", "Unknown option '-l'."),
  ])
  func `An unknown word is reported, and a typo gets a suggestion`(line: String, message: String)
    throws
  {
    let error = try #require(Invocation(words(line), root: PluginCommand.self).spellingError)
    #expect(error.hasSuffix(message))
  }

  @Test(arguments: [
    ("peers --wait 2min", "'2min' is invalid"), ("status svcs", "'services'"),
    ("status -ojsno", "'json'"), ("status svc/a b", "only once"),
    ("explain deploy web", "service, pool"), ("rebalance --yes=", "--yes"),
    ("rebalance --context --yes", "Missing value"),
  ])
  func `An invalid value is a usage error`(line: String, message: String) throws {
    let arguments = Invocation(words(line), root: PluginCommand.self).arguments
    let error = try #require(throws: (any Error).self) {
      _ = try PluginCommand.parseAsRoot(arguments)
    }
    #expect(PluginCommand.exitCode(for: error) == .validationFailure)
    #expect(PluginCommand.message(for: error).contains(message))
  }

  @Test(arguments: [("stauts", "Did you mean 'status'?"), ("rebalance --yes=", "--yes")])
  func `The plugin exits with 64 after a usage error`(line: String, message: String) async throws {
    let outcome = try await MetalLBBinary.run(
      as: "kubectl-metallb", words(line), variables: ["KUBECONFIG": "/nonexistent"])
    #expect(outcome.exitCode == 64 && outcome.errorOutput.contains(message), "\(outcome)")
  }

  @Test(arguments: [("metallb", "CONTAINER"), ("kubectl-metallb", "OTHER")])
  func `The help starts with install, and lists the user-facing commands first`(
    program: String, lastGroup: String
  ) async throws {
    let outcome = try await MetalLBBinary.run(as: program, ["--help"])
    let lines: [String] = outcome.output.split(separator: "\n").map { String($0) }
    let examples = try #require(lines.firstIndex(of: "Examples:"))
    let firstExample = lines[examples + 2]
    #expect(firstExample.contains("metallb install "))
    let headings = lines.indices.filter { lines[$0].hasSuffix("SUBCOMMANDS:") }
    let firstCommands = headings.map { lines[$0 + 1] }
    #expect(firstCommands.first?.hasPrefix("  install ") == true)
    let lastHeading = try #require(headings.last)
    #expect(lines[lastHeading].hasPrefix(lastGroup))
  }

  /// This test fails if a new version of ArgumentParser changes the layout of the help text.
  @Test func `The syntax of every option matches its declaration`() async throws {
    let dump = try await MetalLBBinary.run(as: "kubectl-metallb", ["--experimental-dump-help"])
    try compare(PluginCommand.self, with: JSONValue(parsing: dump.output)["command"])
  }

  private func compare(_ command: any ParsableCommand.Type, with dump: JSONValue?) throws {
    let subcommands = command.configuration.subcommands
    for (index, subcommand) in subcommands.enumerated() {
      try compare(subcommand, with: dump?["subcommands"]?[index])
    }
    guard subcommands.isEmpty else { return }
    let arguments = try #require(dump?["arguments"]?.arrayValue)
    let declared = arguments.compactMap(option).filter { $0.longName != "--version" }
    #expect(OptionSyntax.all(of: command) == declared, "\(command)")
  }

  private func option(_ argument: JSONValue) -> OptionSyntax? {
    guard let names = argument["names"]?.arrayValue else { return nil }
    let spellings = names.map { name -> String in
      let dashes = name["kind"] == "long" ? "--" : "-"
      return dashes + (name["name"]?.stringValue ?? "")
    }
    return OptionSyntax(
      names: spellings.sorted { $0.count < $1.count },
      valueName: argument["kind"] == "flag" ? nil : argument["valueName"]?.stringValue,
      values: argument["allValues"]?.arrayValue?.compactMap(\.stringValue) ?? [],
      abstract: argument["abstract"]?.stringValue ?? "")
  }
}
