import ArgumentParser
import Diagnosis
import ErrorText
import FoundationEssentials
import KubernetesAPI
import KubernetesClient
import KubernetesYAML

/// A file that a user passed to a command. Every error is a `ValidationError` that names the file.
struct InputFile {
  var name: String
  var bytes: [UInt8]

  /// Reads files as `kubectl --filename` does. A path names a file, a directory, or standard input (`-`).
  static func read(_ paths: [String]) throws -> [InputFile] {
    var remainingSize = maximumFileSize
    do {
      return try paths.flatMap(expand).map { path in
        let bytes = try path == "-" ? readStandardInput() : readFile(path)
        remainingSize -= bytes.count
        guard remainingSize >= 0 else {
          throw ValidationError(
            "cannot read \(path): the files are larger than \(maximumFileSize >> 20) MiB in total")
        }
        return InputFile(name: path == "-" ? "standard input" : path, bytes: bytes)
      }
    } catch {
      throw ValidationError(error.plainText)
    }
  }

  /// Throws if a path is a kustomization or its directory, whose files differ from the objects that would be applied.
  static func rejectKustomizations(in paths: [String]) throws {
    let names = ["kustomization.yaml", "kustomization.yml", "Kustomization"]
    for path in paths where path != "-" {
      var directory = path
      if let name = names.first(where: { "/\(path)".hasSuffix("/\($0)") }), !isDirectory(path) {
        directory = path == name ? "." : String(path.dropLast(name.count + 1))
      } else if !names.contains(where: { FileManager.default.fileExists(atPath: "\(path)/\($0)") })
      {
        continue
      }
      let command: ShellCommand = "kubectl kustomize \(directory) | metallb plan -f -"
      throw ValidationError("\(path) is a kustomization, which must be built first: \(command)")
    }
  }

  /// Returns the manifests in a directory, without those in its subdirectories. Any other path is returned unchanged.
  private static func expand(_ path: String) throws -> [String] {
    guard path != "-", isDirectory(path) else { return [path] }
    let names: [String]
    do {
      names = try FileManager.default.contentsOfDirectory(atPath: path)
    } catch {
      throw ValidationError("cannot read \(path): \(error.plainText)")
    }
    let files = names.sorted().map { path.hasSuffix("/") ? path + $0 : "\(path)/\($0)" }
      .filter { file in
        [".json", ".yaml", ".yml"].contains { file.hasSuffix($0) } && !isDirectory(file)
      }
    guard !files.isEmpty else {
      throw ValidationError("\(path): the directory has no .json, .yaml or .yml files")
    }
    return files
  }

  private static func isDirectory(_ path: String) -> Bool {
    var isDirectory = false
    return FileManager.default.fileExists(atPath: path, isDirectory: &isDirectory) && isDirectory
  }

  /// Returns the documents, with lists expanded into their items.
  func documents() throws -> [JSONValue] {
    do {
      return try JSONValue.objects(in: bytes)
    } catch {
      throw ValidationError("\(name): \(error.plainText)")
    }
  }

  /// The reason why kubectl cannot split the file into documents, although it is valid YAML.
  var separatorProblem: String? {
    let newline = UInt8(ascii: "\n")
    for line in bytes.split(separator: newline) where line.starts(with: "---".utf8) {
      let next = line.dropFirst(3).first { !" \t\r".utf8.contains($0) }
      guard let next, next != UInt8(ascii: "#") else { continue }
      let number = bytes[..<line.startIndex].count { $0 == newline } + 1
      return "\(name): line \(number): kubectl rejects text after ---: move it to the next line"
    }
    return nil
  }
}

/// Returns the Kubernetes objects in files, in directories and on standard input (`-`).
///
/// - Throws: A `ValidationError` that names the file.
func readObjects(_ paths: [String]) throws -> [JSONValue] {
  try InputFile.read(paths).flatMap { file in
    let objects = try file.documents()
    guard objects.allSatisfy({ $0["kind"]?.stringValue != nil }) else {
      throw ValidationError("\(file.name): not a Kubernetes manifest: a document has no kind")
    }
    return objects
  }
}
