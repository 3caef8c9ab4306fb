import Announcement
package import ChangePlanning
import ClusterModel
package import KubernetesAPI
import MetalLBAPI
import OperatorRendering
import ServiceAssignment

extension MigrationReport {
  package func text(_ style: TerminalStyle) -> TerminalText {
    let kept = serviceCount - unhandledServices.count - addressChanges.count { !$0.before.isEmpty }
    var lines: [TerminalText] = [
      "\(kept) of \(serviceCount.counted("Service")) would keep the same address.",
      "\(announcedCount - moves.count) of \(announcedCount.counted("layer 2 Service")) would stay on the same node.",
    ]
    lines += addressChanges.map { "\($0)" }
    lines += unhandledServices.map {
      "Service \($0) would no longer be handled, because its class differs from spec.loadBalancerClass"
    }
    lines += moves.map { move -> TerminalText in
      let what =
        move.expectedNode.map { "would move from \(move.currentNode) to \($0)" }
        ?? "is announced by \(move.currentNode), but would no longer be announced\(move.reason.map { ": \($0.message)" } ?? "")"
      return "Service \(move.service) \(what)"
    }
    func add(_ items: [some CustomStringConvertible], under heading: TerminalText) {
      guard !items.isEmpty else { return }
      lines.append(heading)
      for item in items { lines.append("  \(item)") }
    }
    add(
      rejectionMessages,
      under: "\(rejectionMessages.count.counted("object")) would be fully or partially rejected:")
    add(
      prunedFields,
      under: "\(prunedFields.count.counted("stored field")) would be pruned by this version's CRDs:"
    )
    add(
      lostSettings,
      under: "\(lostSettings.count.counted("setting")) of the running workloads would be lost:")
    add(
      brokenReferences,
      under: "\(brokenReferences.count.counted("reference")) to MetalLB would stop working:")
    add(
      installerSettings,
      under:
        "Change \(installerSettings.count.counted("setting")) of the installer for the migration:")
    add(readFailures, under: "Some objects were not checked for references to MetalLB:")
    let manifest = try? (suggestedValues ?? suggestedResource)?.escapedYAML()
    if suggestedValues != nil {
      lines.append("When you switch the chart, keep your values and add these:")
    } else if manifest != nil {
      lines.append("To keep the settings that have a field, use this resource:")
    }
    return lines.map { style.paragraph($0) }.joined()
      + (manifest.map { "---\n" + TerminalText(verbatim: $0) } ?? "")
  }

  package var json: JSONValue {
    [
      "services": .integer(Int64(serviceCount)), "announced": .integer(Int64(announcedCount)),
      "addressChanges": addressChanges.json, "rejections": .strings(rejectionMessages),
      "unhandledServices": .strings(unhandledServices.map(\.description)),
      "lostSettings": .strings(lostSettings.map(\.description)),
      "brokenReferences": .strings(brokenReferences.map(\.description)),
      "installerSettings": .strings(installerSettings.map(\.description)),
      "unreadable": .strings(readFailures),
      "prunedFields": prunedFields.json,
      "suggestedResource": suggestedResource ?? .null,
      "suggestedValues": suggestedValues ?? .null,
      "moves": .array(
        moves.map { move in
          [
            "namespace": .string(move.service.namespace), "name": .string(move.service.name),
            "currentNode": .string(move.currentNode),
            "expectedNode": move.expectedNode.map { .string($0) } ?? .null,
            "reason": move.reason.map { .string($0.reason) } ?? .null,
          ]
        }),
    ]
  }
}

extension PrunedField: ReportRow {
  static let fields: [ReportField<Self>] = [
    .init(key: "kind") { .text($0.kind) },
    .init(key: "field") { .text($0.path) },
    .init(key: "objects") { .list($0.objects) },
  ]
}
