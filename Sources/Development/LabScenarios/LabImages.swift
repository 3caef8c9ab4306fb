package import LabCluster
internal import NetworkLab

/// The container images that a lab imports on its nodes: MetalLB, the echo server and FRR.
package enum LabImages {
  /// The command paths in upstream's images.
  static let commands = ["controller", "speaker", "manager", "metallb-operator"]
  /// The paths of the tools that are copied from the speaker image into FRR's sidecar containers.
  static let tools = ["cp-tool", "frr-metrics", "frr-reloader.sh"]

  /// The image of the echo server, which runs `metallb-lab echo`.
  package static let echo = "docker.io/lab/echo:1"
  /// The image in `samples/service.yaml`. Nodes cannot pull images, so the echo server is also imported under this
  /// name.
  static let sampleWebServer = "docker.io/nginxinc/nginx-unprivileged:stable"

  /// Describes the archive with all images. The running executable must be `metallb-lab`.
  ///
  /// - Parameters:
  ///   - metallb: The path of the `metallb` executable.
  ///   - names: The names of the MetalLB image.
  ///   - hasFRR: Whether to add an FRR image, which is built from the FRR installation on this machine.
  package static func archive(metallb: String, names: [String], hasFRR: Bool) async throws
    -> ImageArchive
  {
    let server = ImageArchive.Layer(files: [
      "/metallb-lab": try LabFiles.resolve("/proc/self/exe")
    ])
    var archive = ImageArchive(
      layers: [layer(metallb: metallb), server],
      images: names.map { .init(name: $0, entrypoint: ["/metallb"]) }
        + [echo, sampleWebServer].map {
          .init(name: $0, entrypoint: ["/metallb-lab", "echo"], topLayer: 1)
        })
    if hasFRR {
      // `metallb` is copied into FRR containers, where it needs the libraries of the base layer.
      archive.layers.append(try await FRRImage.makeLayer())
      archive.images.append(
        .init(name: FRRImage.name, entrypoint: FRRImage.entrypoint, topLayer: 2))
    }
    return archive
  }

  /// Describes the archive with the image of an older `metallb` executable, under the name in that version's manifest.
  package static func previousArchive(metallb: String) async throws -> ImageArchive {
    let version = try await CommandRunner.run([metallb, "--version"]).prefix { !$0.isWhitespace }
    return ImageArchive(
      layers: [layer(metallb: metallb)],
      images: [.init(name: "localhost/metallb:v\(version)", entrypoint: ["/metallb"])])
  }

  private static func layer(metallb: String) -> ImageArchive.Layer {
    var layer = ImageArchive.Layer(files: ["/metallb": metallb])
    for name in commands + tools { layer.links["/\(name)"] = "/metallb" }
    layer.textFiles["/etc/passwd"] = "root:x:0:0:root:/:\nnobody:x:65534:65534:nobody:/:\n"
    return layer
  }

  /// Returns the name of an upstream image, tagged with the directory name.
  package static func name(of component: String, upstream directory: String) -> String {
    "localhost/\(component):\(directory.split(separator: "/").last ?? "main")"
  }

  /// Describes the archive with upstream's controller and speaker images.
  ///
  /// - Parameter directory: The directory that contains the `controller` and `speaker` binaries.
  package static func upstreamArchive(from directory: String) -> ImageArchive {
    ImageArchive(
      layers: [
        .init(files: ["/controller": "\(directory)/controller", "/speaker": "\(directory)/speaker"])
      ],
      images: ["controller", "speaker"].map {
        .init(name: name(of: $0, upstream: directory), entrypoint: ["/\($0)"])
      })
  }
}
