import FoundationEssentials

/// Writes the file that `--output-file` names.
///
/// A regular file is replaced atomically. Anything else, such as a FIFO, a device or a symbolic link like
/// `/dev/stdout`, is written in place, because an atomic write would replace it with a regular file.
func writeOutputFile(_ contents: Data, to file: URL) throws {
  // The attributes are those of a symbolic link itself, not of its target.
  let attributes = try? FileManager.default.attributesOfItem(atPath: file.path)
  let type = attributes?[.type] as? FileAttributeType
  let isReplaceable = attributes == nil || type == .typeRegular
  try contents.write(to: file, options: isReplaceable ? .atomic : [])
}
