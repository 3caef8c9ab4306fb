import Announcement
import ClusterConfiguration
package import KubernetesAPI
import MetalLBAPI
import ServiceAssignment

extension FuzzTarget {
  /// The objects of a small cluster with some fields replaced, passed through validation, allocation, the elections
  /// and a BGP session. No CRD schema is applied, because a cluster may have older CRDs or upstream's CRDs.
  ///
  /// In each step, the kind and the delay select a field, and the payload is the new value.
  static let objects = FuzzTarget(
    name: "objects",
    seeds: {
      let fields = ClusterObjects.example.leaves
      return stride(from: 0, to: fields.count, by: 16).map { start in
        Step.encode(
          (start..<min(start + 16, fields.count)).map { index in
            Step(
              kind: UInt8(index >> 8), delayCode: UInt8(index & 0xff),
              payload: fields[index].stringValue.map { Array($0.utf8) } ?? fields[index].jsonBytes)
          })
      }
    },
    run: { input in
      let fields = ClusterObjects.example.leaves
      var replacements: [Int: JSONValue] = [:]
      for step in Step.decode(input) {
        let index = (Int(step.kind) << 8 | Int(step.delayCode)) % fields.count
        // A single byte selects one of the extreme values, which the fuzzer would rarely spell out.
        let extremes = extremeValues(for: fields[index])
        replacements[index] =
          if step.payload.count == 1, step.payload[0] >= 128 {
            extremes[Int(step.payload[0]) % extremes.count]
          } else if fields[index].stringValue != nil {
            .string(String(decoding: step.payload, as: UTF8.self))
          } else {
            (try? JSONValue(parsing: step.payload)) ?? fields[index]
          }
      }
      return runCluster(replacing: replacements)
    })

  /// The values of all fields of the cluster that the target `objects` starts from.
  package static var clusterFields: [JSONValue] { ClusterObjects.example.leaves }

  /// Returns the values at and beyond the limits of a field's type or format.
  package static func extremeValues(for field: JSONValue) -> [JSONValue] {
    let numbers: [Int64] = [.min, -1, 0, 0x7fff_ffff, 0xffff_ffff, .max]
    guard let text = field.stringValue else {
      return field.boolValue.map { [.bool(!$0)] } ?? numbers.map(JSONValue.integer)
    }
    let texts: [String] =
      if Timestamp(text) != nil {
        ["0000-01-01T00:00:00+99:99", "9999-12-31T23:59:60-99:99"]
      } else if Int(text) != nil {
        numbers.map { "\($0)" }
      } else if Duration(goDuration: text) != nil {
        ["0", "1ns", "9223372036854775807ns", "-9223372036854775807ns"]
      } else if text.first?.isNumber == true {
        ["0.0.0.0/0", "::/0", "255.255.255.255", "::ffff:192.0.2.16", "4294967295:4294967295"]
      } else {
        []
      }
    return (texts + [""]).map(JSONValue.string)
  }

  /// Runs the decisions of the controller and of a speaker. Returns whether the speaker announces in both modes.
  ///
  /// - Parameter replacements: New values for ``clusterFields``, keyed by index.
  package static func runCluster(replacing replacements: [Int: JSONValue]) -> Bool {
    var index = 0
    let objects = ClusterObjects(
      ClusterObjects.example.mapLeaves { value in
        defer { index += 1 }
        return replacements[index] ?? value
      })
    _ = objects.assessment.problems.map { "\($0)" }
    _ = AssignmentPlan(services: objects.services, before: objects.assessment, after: initial)
    _ = AssignmentPlan(services: objects.services, before: initial, after: objects.assessment)
    _ = (objects.statuses.effective, objects.statuses.owner(of: "192.0.2.16"))
    var speaker = SpeakerHarness(objects)
    // The recorded owner, node2, fails, so that node1 takes over its addresses.
    let metadata = SpeakerMetadata.example(host: 2).encoded
    _ = speaker.setMember("node2", to: GossipMember(.alive, metadata: metadata))
    let isAnnouncing = speaker.setMember("node2", to: GossipMember(.dead, metadata: metadata))
    var session = establishedSession
    session.advertise(speaker.routes)
    return isAnnouncing && !speaker.routes.isEmpty && objects.assessment.isValid
  }

  private static let initial = ClusterObjects(ClusterObjects.example).assessment
  private static let establishedSession = BGPHarness.established(as: 1, isInternal: false)
}

extension JSONValue {
  /// The strings, numbers and Booleans, in the order of the text.
  fileprivate var leaves: [JSONValue] {
    arrayValue?.flatMap(\.leaves) ?? objectValue?.flatMap(\.value.leaves) ?? [self]
  }

  fileprivate func mapLeaves(_ transform: (JSONValue) -> JSONValue) -> JSONValue {
    if let items = arrayValue { return .array(items.map { $0.mapLeaves(transform) }) }
    guard let members = objectValue else { return transform(self) }
    return .object(JSONObject(members.map { ($0.key, $0.value.mapLeaves(transform)) }))
  }
}
