// A cluster can have many thousands of Services and EndpointSlices, so these kinds are read as Protobuf. When you
// add a property to either kind, add a case here too. `ProtobufTests` compares the Protobuf and JSON responses of
// a real API server.

extension Service: ProtobufDecodable {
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

extension Service.Spec: ProtobufDecodable {
  static var empty: Self { Self() }

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    switch field.number {
    case 1: ports.append(try field.decode())
    case 2:
      if selector == nil { selector = [:] }
      try selector?.insert(field)
    case 3: clusterIP = nilIfEqual("", try field.string())
    case 4: type = nilIfEqual("", try field.openEnum())
    case 5: externalIPs.append(try field.string())
    case 7: sessionAffinity = nilIfEqual("", try field.string())
    case 8: loadBalancerIP = nilIfEqual("", try field.string())
    case 9: loadBalancerSourceRanges.append(try field.string())
    case 11: externalTrafficPolicy = nilIfEqual("", try field.openEnum())
    case 12: healthCheckNodePort = nilIfEqual(0, try field.int32())
    case 13: publishNotReadyAddresses = nilIfEqual(false, try field.bool())
    case 17: ipFamilyPolicy = try field.openEnum()
    case 18: clusterIPs.append(try field.string())
    case 19: ipFamilies.append(try field.openEnum())
    case 20: allocateLoadBalancerNodePorts = try field.bool()
    case 21: loadBalancerClass = try field.string()
    case 22: internalTrafficPolicy = try field.string()
    case 23: trafficDistribution = try field.string()
    default: break
    }
  }
}

extension Service.Port: ProtobufDecodable {
  static var empty: Self { Self(port: 0) }

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    switch field.number {
    case 1: name = nilIfEqual("", try field.string())
    case 2: `protocol` = nilIfEqual("", try field.openEnum())
    case 3: port = try field.int32()
    case 4: targetPort = try field.intOrString()
    case 5: nodePort = nilIfEqual(0, try field.int32())
    case 6: appProtocol = try field.string()
    default: break
    }
  }
}

extension Service.Status: ProtobufDecodable {
  static var empty: Self { Self() }

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    switch field.number {
    case 1: loadBalancer = try field.decode() as Service.LoadBalancerStatus
    case 2: conditions.append(try field.decode())
    default: break
    }
  }
}

extension Service.LoadBalancerStatus: ProtobufDecodable {
  static var empty: Self { Self() }

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    if field.number == 1 { ingress.append(try field.decode()) }
  }
}

extension Service.LoadBalancerIngress: ProtobufDecodable {
  static var empty: Self { Self() }

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    switch field.number {
    case 1: ip = nilIfEqual("", try field.string())
    case 2: hostname = nilIfEqual("", try field.string())
    case 3: ipMode = try field.string()
    case 4:
      let status = try field.message()
      var port: JSONObject = [
        "port": .integer(try status[1]?.int64() ?? 0),
        "protocol": .string(try status[2]?.string() ?? ""),
      ]
      if let error = try status[3]?.string() { port["error"] = .string(error) }
      ports.append(.object(port))
    default: break
    }
  }
}

extension EndpointSlice: ProtobufDecodable {
  package static var protobufDecoder: ProtobufDecoder? { { try $0.decode() } }
  static var empty: Self { Self(metadata: ObjectMeta(), addressType: "") }

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    switch field.number {
    case 1: metadata = try field.decode()
    case 2: endpoints.append(try field.decode())
    case 3: ports.append(try field.decode())
    case 4: addressType = try field.string()
    default: break
    }
  }
}

extension EndpointSlice.Endpoint: ProtobufDecodable {
  static var empty: Self { Self(addresses: []) }

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    switch field.number {
    case 1: addresses.append(try field.string())
    case 2: conditions = try field.decode() as EndpointSlice.Conditions
    case 4: targetRef = try field.decode() as ObjectReference
    case 6: nodeName = try field.string()
    case 7: zone = try field.string()
    case 8: hints = try field.decode() as EndpointSlice.Hints
    default: break
    }
  }
}

extension EndpointSlice.Conditions: ProtobufDecodable {
  static var empty: Self { Self() }

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    switch field.number {
    case 1: ready = try field.bool()
    case 2: serving = try field.bool()
    case 3: terminating = try field.bool()
    default: break
    }
  }
}

extension EndpointSlice.Hints: ProtobufDecodable {
  static var empty: Self { Self() }

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    switch field.number {
    case 1: forZones.append(Target(name: try field.message()[1]?.string() ?? ""))
    case 2: forNodes.append(Target(name: try field.message()[1]?.string() ?? ""))
    default: break
    }
  }
}

extension EndpointSlice.Port: ProtobufDecodable {
  static var empty: Self { Self() }

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    switch field.number {
    case 1: name = try field.string()
    case 2: `protocol` = try field.openEnum()
    case 3: port = try field.int32()
    case 4: appProtocol = try field.string()
    default: break
    }
  }
}

extension ObjectReference: ProtobufDecodable {
  static var empty: Self { Self() }

  mutating func read(_ field: ProtobufField) throws(ProtobufError) {
    switch field.number {
    case 1: kind = nilIfEqual("", try field.string())
    case 2: namespace = nilIfEqual("", try field.string())
    case 3: name = nilIfEqual("", try field.string())
    case 4: uid = nilIfEqual("", try field.string())
    case 5: apiVersion = nilIfEqual("", try field.string())
    case 6: resourceVersion = nilIfEqual("", try field.string())
    case 7: fieldPath = nilIfEqual("", try field.string())
    default: break
    }
  }
}
