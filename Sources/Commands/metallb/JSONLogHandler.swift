import ErrorText
import KubernetesAPI
import Logging
import Timekeeping

/// Writes each log entry as a JSON object on its own line, to standard output. The keys are `ts` (RFC 3339,
/// with milliseconds), `level`, `caller` and `msg`, followed by the metadata.
struct JSONLogHandler: LogHandler {
  var metadata: Logger.Metadata = [:]
  var metadataProvider: Logger.MetadataProvider?
  var logLevel: Logger.Level

  subscript(metadataKey key: String) -> Logger.Metadata.Value? {
    get { metadata[key] }
    set { metadata[key] = newValue }
  }

  func log(event: LogEvent) {
    var line: JSONObject = [
      "ts": .string(TimeSource.system.wallClock.rfc3339Micro.dropLast(4) + "Z"),
      "level": .string(Self.name(of: event.level)),
      "caller": .string("\(Self.fileName(of: event.file)):\(event.line)"),
      "msg": .string(event.message.description),
    ]
    for values in [metadata, metadataProvider?.get() ?? [:], event.metadata ?? [:]] {
      for (key, value) in values.sorted(by: { $0.key < $1.key }) { line[key] = Self.json(value) }
    }
    if let error = event.error { line["error"] = .string(error.plainText) }
    var bytes = JSONValue.object(line).jsonBytes
    bytes.append(UInt8(ascii: "\n"))
    LogOutput.write(bytes)
  }

  private static func json(_ value: Logger.MetadataValue) -> JSONValue {
    switch value {
    case .string(let text): .string(text)
    case .stringConvertible(let value): .string(value.description)
    case .array(let values): .array(values.map(json))
    case .dictionary(let values):
      .object(JSONObject(values.sorted { $0.key < $1.key }.map { ($0.key, json($0.value)) }))
    }
  }

  private static func name(of level: Logger.Level) -> String {
    switch level {
    case .trace, .debug: "debug"
    case .info, .notice: "info"
    case .warning: "warn"
    case .error, .critical: "error"
    }
  }

  private static func fileName(of path: String) -> Substring {
    path.utf8.lastIndex(of: UInt8(ascii: "/")).map { path[path.utf8.index(after: $0)...] }
      ?? Substring(path)
  }
}
