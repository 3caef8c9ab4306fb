// Every speaker reads all Nodes, and the image list makes up most of each Node. Reading Nodes as Protobuf lets the
// decoder skip that list. When you add a property, add a case here too. `ProtobufTests` compares the Protobuf and
// JSON responses of a real API server.

extension Node: ProtobufDecodable {
  package static var protobufDecoder: ProtobufDecoder? { { try $0.decode() } }
  static var empty: Self { Self(metadata: ObjectMeta()) }

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    switch field.number {
    case 1: metadata = try field.decode()
    case 2: spec = try field.decode() as Spec
    case 3: status = try field.decode() as Status
    default: break
    }
  }
}

extension Node.Spec: ProtobufDecodable {
  static var empty: Self { Self() }

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    switch field.number {
    case 1: podCIDR = nilIfEqual("", try field.string())
    case 3: providerID = nilIfEqual("", try field.string())
    case 4: unschedulable = nilIfEqual(false, try field.bool())
    case 5: taints.append(try field.decode())
    case 7: podCIDRs.append(try field.string())
    default: break
    }
  }
}

extension Node.Status: ProtobufDecodable {
  static var empty: Self { Self() }

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    switch field.number {
    case 4: conditions.append(try field.decode())
    case 5: addresses.append(try field.decode())
    default: break
    }
  }
}

extension Taint: ProtobufDecodable {
  static var empty: Self { Self(key: "", effect: "") }

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    switch field.number {
    case 1: key = try field.string()
    case 2: value = nilIfEqual("", try field.string())
    case 3: effect = try field.openEnum()
    case 4: timeAdded = try field.timestamp()
    default: break
    }
  }
}

extension NodeAddress: ProtobufDecodable {
  static var empty: Self { Self(type: "", address: "") }

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    switch field.number {
    case 1: type = try field.openEnum()
    case 2: address = try field.string()
    default: break
    }
  }
}

extension NodeCondition: ProtobufDecodable {
  static var empty: Self { Self(type: "", status: "") }

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    switch field.number {
    case 1: type = try field.string()
    case 2: status = try field.openEnum()
    case 3: lastHeartbeatTime = try field.timestamp()
    case 4: lastTransitionTime = try field.timestamp()
    case 5: reason = nilIfEqual("", try field.string())
    case 6: message = nilIfEqual("", try field.string())
    default: break
    }
  }
}
