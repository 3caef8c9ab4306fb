package import LabCluster
internal import NetworkLab

/// The container images that a lab imports on its nodes: MetalLB, the echo server and FRR.
package enum ProgramImage {
  /// The command paths in upstream's images.
  static let commands = ["controller", "speaker", "manager", "metallb-operator"]
  /// The paths of the tools that FRR's sidecar containers get from the speaker image.
  static let tools = ["cp-tool", "frr-metrics", "frr-reloader.sh"]

  /// The image of the echo server, which runs `metallb-lab echo`.
  package static let echo = "docker.io/lab/echo:1"
  /// The image in `samples/service.yaml`. Nodes cannot pull images, so the echo server is also imported under this name.
  static let sampleWebServer = "docker.io/nginxinc/nginx-unprivileged:stable"

  /// Describes the archive with all images. The running executable must be `metallb-lab`.
  ///
  /// - Parameters:
  ///   - metallb: The path of the `metallb` executable.
  ///   - names: The names of the MetalLB image.
  ///   - hasFRR: Whether to add an FRR image, which is built from the FRR installation on this machine.
  package static func archive(metallb: String, names: [String], hasFRR: Bool) async throws
    -> ProgramArchive
  {
    var base = ProgramArchive.Layer(files: ["/metallb": metallb])
    for name in commands + tools { base.links["/\(name)"] = "/metallb" }
    base.texts["/etc/passwd"] = "root:x:0:0:root:/:\nnobody:x:65534:65534:nobody:/:\n"
    let server = ProgramArchive.Layer(files: [
      "/metallb-lab": try LabFiles.resolve("/proc/self/exe")
    ])
    var archive = ProgramArchive(
      layers: [base, server],
      images: names.map { .init(name: $0, entrypoint: ["/metallb"]) }
        + [echo, sampleWebServer].map {
          .init(name: $0, entrypoint: ["/metallb-lab", "echo"], topLayer: 1)
        })
    if hasFRR {
      // `metallb` is copied into FRR containers, where it needs the libraries of the base layer.
      archive.layers.append(try await FRRImage.layer())
      archive.images.append(
        .init(name: FRRImage.name, entrypoint: FRRImage.entrypoint, topLayer: 2))
    }
    return archive
  }

  /// Returns the name of an upstream image. The tag is the name of the directory, from which the operator determines
  /// the release.
  package static func name(of component: String, upstream folder: String) -> String {
    "localhost/\(component):\(folder.split(separator: "/").last ?? "main")"
  }

  /// - Parameter folder: The directory that contains the `controller` and `speaker` binaries.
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
