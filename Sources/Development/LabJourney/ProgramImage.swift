package import LabCluster
internal import NetworkLab

/// The images of a lab: this very program under the names by which containers call it, and FRR.
package enum ProgramImage {
  /// Paths of commands as upstream's images have them.
  static let commands = ["controller", "speaker", "manager", "metallb-operator"]
  /// Paths of what the containers beside FRR get from the speaker's image.
  static let tools = ["cp-tool", "frr-metrics", "frr-reloader.sh"]

  /// The image of the test server, which `metallb lab-echo` is.
  package static let echo = "docker.io/lab/echo:1"

  /// - Parameters:
  ///   - names: by which manifests call the image of the program.
  ///   - hasFRR: whether FRR's own image comes with it, made of the machine's FRR.
  package static func archive(names: [String], hasFRR: Bool) async throws -> ProgramArchive {
    guard let program = LabFiles.target(ofLink: "/proc/self/exe") else {
      throw LabError.fileFailed(path: "/proc/self/exe", operation: "read", code: 0)
    }
    var layer = ProgramArchive.Layer(files: ["/metallb": program])
    for name in commands + tools { layer.links["/\(name)"] = "/metallb" }
    layer.texts["/etc/passwd"] = "root:x:0:0:root:/:\nnobody:x:65534:65534:nobody:/:\n"
    var archive = ProgramArchive(
      layers: [layer],
      images: names.map { .init(name: $0, entrypoint: ["/metallb"]) }
        + [.init(name: echo, entrypoint: ["/metallb", "lab-echo"])])
    if hasFRR {
      // Programs of this project are copied into its containers, and find their libraries in the layer below.
      archive.layers.append(try await FRRImage.layer())
      archive.images.append(
        .init(name: FRRImage.name, entrypoint: FRRImage.entrypoint, layers: 2))
    }
    return archive
  }

  /// The name of an image of upstream. Its tag is the name of the folder, by which the operator knows the release.
  package static func name(of component: String, upstream folder: String) -> String {
    "localhost/\(component):\(folder.split(separator: "/").last ?? "main")"
  }

  /// - Parameter folder: has the programs `controller` and `speaker`.
  package static func archive(ofUpstream folder: String) -> ProgramArchive {
    ProgramArchive(
      layers: [
        .init(files: ["/controller": "\(folder)/controller", "/speaker": "\(folder)/speaker"])
      ],
      images: ["controller", "speaker"].map {
        .init(name: name(of: $0, upstream: folder), entrypoint: ["/\($0)"])
      })
  }
}
