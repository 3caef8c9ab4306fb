internal import KubernetesAPI
package import NetworkLab

/// Container images built from this machine's binaries and their shared libraries, as an OCI archive for `ctr images
/// import`.
package struct ImageArchive: Sendable {
  /// A set of files in an image.
  ///
  /// The first layer of an archive is the base of all its images. The other layers omit the shared libraries that the
  /// base layer contains.
  package struct Layer: Sendable, Hashable {
    /// Binaries and other files from this machine, keyed by their absolute path in the image. Their shared libraries
    /// are included.
    package var files: [String: String]
    /// The targets of symbolic links, keyed by the link's path.
    package var links: [String: String] = [:]
    /// The contents of small text files, keyed by path. A file that starts with `#!` is made executable.
    package var textFiles: [String: String] = [:]
    package var directories: [String] = []

    package init(files: [String: String]) { self.files = files }
  }

  package struct Image: Sendable, Hashable {
    /// The image name, including a tag.
    package var name: String
    package var entrypoint: [String]
    /// The index of the layer that the image adds to the base layer, if any.
    package var topLayer: Int?

    package init(name: String, entrypoint: [String], topLayer: Int? = nil) {
      self.name = name
      self.entrypoint = entrypoint
      self.topLayer = topLayer
    }
  }

  package var layers: [Layer]
  package var images: [Image]

  package init(layers: [Layer], images: [Image]) {
    self.layers = layers
    self.images = images
  }

  /// Writes the archive.
  ///
  /// Hashing and unpacking large files on every node would take most of the lab's startup time. The archive therefore
  /// contains symbolic links in their place, which ``NodeScript`` replaces with hard links after the import.
  ///
  /// - Parameters:
  ///   - directory: A temporary directory, which must not exist yet.
  ///   - sharedFiles: The directory for the large files. It must be on the same file system as the nodes' disks.
  ///   - namespace: The network namespace in which the copy commands run, so that they are killed when the lab is
  ///     removed.
  package func write(
    to archive: String, directory: String, sharedFiles: String, in namespace: LabNamespace
  ) async throws {
    let blobs = "\(directory)/layout/blobs/sha256"
    try LabFiles.makeDirectory(blobs)
    var layers: [Blob] = []
    for (index, layer) in self.layers.enumerated() {
      layers.append(
        try await write(
          layer, directory: "\(directory)/\(index)", blobs: blobs, sharedFiles: sharedFiles,
          in: namespace
        ))
    }
    var manifests: [JSONValue] = []
    for image in images {
      let layers = [layers[0]] + (image.topLayer.map { [layers[$0]] } ?? [])
      let config = try await writeBlob(
        [
          "architecture": .string(Self.architecture), "os": "linux",
          "config": [
            "Entrypoint": .array(image.entrypoint.map { .string($0) }),
            "Env": .array(["PATH=/usr/sbin:/usr/bin:/sbin:/bin:/", "LD_LIBRARY_PATH=/lib/program"]),
            "WorkingDir": "/",
          ],
          "rootfs": ["type": "layers", "diff_ids": .array(layers.map { .string($0.digest) })],
        ], in: blobs)
      let manifest = try await writeBlob(
        [
          "schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json",
          "config": config.descriptor(mediaType: "application/vnd.oci.image.config.v1+json"),
          "layers": .array(
            layers.map { $0.descriptor(mediaType: "application/vnd.oci.image.layer.v1.tar") }),
        ], in: blobs)
      var entry = manifest.descriptor(mediaType: "application/vnd.oci.image.manifest.v1+json")
      entry["annotations"] = ["io.containerd.image.name": .string(image.name)]
      manifests.append(entry)
    }
    let index: JSONValue = ["schemaVersion": 2, "manifests": .array(manifests)]
    try LabFiles.write(index.jsonText, to: "\(directory)/layout/index.json")
    try LabFiles.write(#"{"imageLayoutVersion": "1.0.0"}"#, to: "\(directory)/layout/oci-layout")
    try await namespace.run(["tar", "-C", "\(directory)/layout", "-cf", archive, "."])
    try LabFiles.remove(directory)
  }

  private struct Blob {
    var digest: String
    var size: Int

    func descriptor(mediaType type: String) -> JSONValue {
      ["mediaType": .string(type), "digest": .string(digest), "size": .integer(Int64(size))]
    }
  }

  /// A script that copies files into a layer, along with the libraries that `ldd` lists for them. Each input line
  /// contains a destination path and a source path, separated by a tab.
  private static let buildLayerScript = #"""
    set -eu
    root=$1/root layer=$1/layer base=$1/../0/root
    umask 022
    mkdir -p "$root/lib/program" "$root/tmp" "$root/etc/ssl/certs"
    chmod 1777 "$root/tmp"
    cp /etc/ssl/certs/ca-certificates.crt "$root/etc/ssl/certs/" 2>/dev/null || true
    while IFS="$(printf '\t')" read -r path source; do
      mkdir -p "$root$(dirname "$path")"
      # Debug information can make up most of an executable.
      strip -g -o "$root$path" "$source" 2>/dev/null || cp "$source" "$root$path"
      chmod "$(stat -L -c %a "$source")" "$root$path"
      { ldd "$source" 2>/dev/null || true; } | grep -oE '/[^ ]+' || true
    done >"$1/libraries"
    sort -u "$1/libraries" | while read -r library; do
      case $library in
      */ld-linux*) mkdir -p "$root$(dirname "$library")"; cp -L "$library" "$root$library" ;;
      *) [ ! -f "$library" ] || [ -e "$base/lib/program/${library##*/}" ] || cp -L "$library" "$root/lib/program/" ;;
      esac
    done
    mkdir -p "$2"
    find "$root" -type f -size +1M | while read -r file; do
      shared=$(mktemp "$2/XXXXXXXX")
      mv -f "$file" "$shared"
      ln -s "$shared" "$file"
    done
    tar -C "$root" --owner=0 --group=0 --numeric-owner -cf "$layer" .
    stat -c %s "$layer"
    sha256sum "$layer"
    """#

  private func write(
    _ layer: Layer, directory: String, blobs: String, sharedFiles: String,
    in namespace: LabNamespace
  )
    async throws -> Blob
  {
    let root = "\(directory)/root"
    func makeParent(of path: String) throws {
      try LabFiles.makeDirectory(root + path.prefix(upTo: path.lastIndex(of: "/") ?? path.endIndex))
    }
    for path in layer.directories { try LabFiles.makeDirectory(root + path) }
    for (path, text) in layer.textFiles {
      try makeParent(of: path)
      try LabFiles.write(text, to: root + path, mode: text.hasPrefix("#!") ? 0o755 : 0o644)
    }
    for (path, target) in layer.links {
      try makeParent(of: path)
      try LabFiles.link(root + path, to: target)
    }
    try LabFiles.makeDirectory(root)
    let output = try await namespace.run(
      [
        "sh", "-c", Self.buildLayerScript, "sh", directory, sharedFiles,
      ],
      input: layer.files.sorted { $0.key < $1.key }.map { "\($0.key)\t\($0.value)\n" }.joined())
    return try await moveBlob("\(directory)/layer", output: output, to: blobs)
  }

  private func writeBlob(_ value: JSONValue, in blobs: String) async throws -> Blob {
    let file = "\(blobs)/new"
    try LabFiles.write(value.jsonText, to: file)
    let output = try await CommandRunner.run([
      "sh", "-c", "stat -c %s \"$0\"; sha256sum \"$0\"", file,
    ])
    return try await moveBlob(file, output: output, to: blobs)
  }

  /// Moves a file into the blob directory and names it after its digest.
  ///
  /// - Parameter output: The size of the file, followed by a line of `sha256sum` output.
  private func moveBlob(_ file: String, output: String, to blobs: String) async throws -> Blob {
    let words = output.split(whereSeparator: \.isWhitespace)
    guard words.count > 1, let size = Int(words[0]) else {
      throw LabError.commandFailed(
        command: "sha256sum", status: "unexpected output", message: output)
    }
    try await CommandRunner.run(["mv", file, "\(blobs)/\(words[1])"])
    return Blob(digest: "sha256:\(words[1])", size: size)
  }

  private static var architecture: String {
    #if arch(arm64)
      "arm64"
    #else
      "amd64"
    #endif
  }
}
