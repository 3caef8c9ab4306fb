import KubernetesAPI
import Testing

struct ReviewTests {
  static let admissionReview: JSONValue = [
    "apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview",
    "request": [
      "uid": "u-1", "kind": ["group": "metallb.io", "version": "v1beta1", "kind": "IPAddressPool"],
      "name": "gold", "namespace": "metallb-system", "operation": "UPDATE", "dryRun": true,
      "object": ["spec": ["addresses": ["10.0.0.0/24"]]], "oldObject": ["spec": .object([:])],
    ],
  ]

  @Test func `An admission review is parsed`() throws {
    let request = try AdmissionRequest(review: Self.admissionReview.jsonBytes)
    #expect(
      request
        == AdmissionRequest(
          uid: "u-1", operation: .update, apiVersion: "metallb.io/v1beta1", kind: "IPAddressPool",
          name: "gold", namespace: "metallb-system",
          object: ["spec": ["addresses": ["10.0.0.0/24"]]], oldObject: ["spec": .object([:])]))
  }

  struct InvalidField: CustomTestStringConvertible {
    var path: [String]
    var value: JSONValue?
    var expectedError: ReviewError
    var testDescription: String {
      "\(path.joined(separator: ".")) = \(value?.jsonText ?? "absent")"
    }
  }

  static let invalidFields = [
    InvalidField(
      path: ["apiVersion"], value: "admission.k8s.io/v1beta1",
      expectedError: .wrongKind(
        expected: "admission.k8s.io/v1 AdmissionReview",
        actual: "admission.k8s.io/v1beta1 AdmissionReview")),
    InvalidField(
      path: ["kind"], value: nil,
      expectedError: .wrongKind(
        expected: "admission.k8s.io/v1 AdmissionReview", actual: "admission.k8s.io/v1 ")),
    InvalidField(path: ["request"], value: nil, expectedError: .malformed(field: "request")),
    InvalidField(path: ["request"], value: [1], expectedError: .malformed(field: "request")),
    InvalidField(
      path: ["request", "uid"], value: nil, expectedError: .malformed(field: "request.uid")),
    InvalidField(
      path: ["request", "uid"], value: "", expectedError: .malformed(field: "request.uid")),
    InvalidField(
      path: ["request", "operation"], value: "PATCH",
      expectedError: .malformed(field: "request.operation")),
    InvalidField(
      path: ["request", "kind"], value: "Pool", expectedError: .malformed(field: "request.kind")),
    InvalidField(
      path: ["request", "object"], value: nil, expectedError: .malformed(field: "request.object")),
    InvalidField(
      path: ["request", "object"], value: "x", expectedError: .malformed(field: "request.object")),
    InvalidField(
      path: ["request", "oldObject"], value: .null,
      expectedError: .malformed(field: "request.oldObject")),
  ]

  @Test(arguments: invalidFields) func `A malformed review is rejected`(
    _ invalidField: InvalidField
  ) throws {
    var review = Self.admissionReview
    review[path: invalidField.path] = invalidField.value
    #expect(throws: invalidField.expectedError) { try AdmissionRequest(review: review.jsonBytes) }
  }

  @Test func `A body that is not JSON is rejected`() {
    #expect(throws: ReviewError.self) { try AdmissionRequest(review: [UInt8]()) }
    let deep = Array(String(repeating: "[", count: 5000).utf8)
    #expect(throws: ReviewError.self) { try AdmissionRequest(review: deep) }
    #expect(throws: ReviewError.self) { try ConversionRequest(review: Array("{".utf8)) }
  }

  @Test func `Every truncation of a review is rejected without trapping`() {
    let bytes = Self.admissionReview.jsonBytes
    for count in 0..<bytes.count {
      #expect(throws: ReviewError.self) { try AdmissionRequest(review: bytes[..<count]) }
    }
  }

  @Test func `Admission responses match the API schema`() {
    #expect(
      AdmissionResponse.allowed(warnings: ["careful"]).reviewBody(uid: "u-1") == [
        "apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview",
        "response": ["uid": "u-1", "allowed": true, "warnings": ["careful"]],
      ])
    #expect(
      AdmissionResponse.denied("overlaps").reviewBody(uid: "u-2") == [
        "apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview",
        "response": [
          "uid": "u-2", "allowed": false,
          "status": [
            "metadata": .object([:]), "status": "Failure", "message": "overlaps",
            "reason": "Forbidden", "code": 403,
          ],
        ],
      ])
  }

  @Test func `Long warnings are truncated`() {
    let review = AdmissionResponse.allowed(warnings: [String(repeating: "x", count: 300)])
      .reviewBody(uid: "u")
    let warning = review[path: ["response", "warnings"]]?.arrayValue?.first?.stringValue
    #expect(warning?.count == 256)
    #expect(warning?.hasSuffix("…") == true)
  }

  @Test func `A conversion review is parsed and its response is encoded`() throws {
    let review: JSONValue = [
      "apiVersion": "apiextensions.k8s.io/v1", "kind": "ConversionReview",
      "request": [
        "uid": "c-1", "desiredAPIVersion": "metallb.io/v1beta2", "objects": [["kind": "BGPPeer"]],
      ],
    ]
    let request = try ConversionRequest(review: review.jsonBytes)
    #expect(request.uid == "c-1")
    #expect(request.desiredAPIVersion == "metallb.io/v1beta2")
    #expect(request.objects == [["kind": "BGPPeer"]])
    #expect(
      ConversionResponse.converted(request.objects).reviewBody(uid: "c-1")["response"] == [
        "uid": "c-1", "convertedObjects": [["kind": "BGPPeer"]],
        "result": ["metadata": .object([:]), "status": "Success"],
      ])
    #expect(
      ConversionResponse.failed("no").reviewBody(uid: "c-1")["response"] == [
        "uid": "c-1", "convertedObjects": [],
        "result": ["metadata": .object([:]), "status": "Failure", "message": "no"],
      ])
  }

  @Test func `A conversion review that contains non-objects is rejected`() {
    let review: JSONValue = [
      "apiVersion": "apiextensions.k8s.io/v1", "kind": "ConversionReview",
      "request": ["uid": "c-1", "desiredAPIVersion": "metallb.io/v1beta2", "objects": [1]],
    ]
    #expect(throws: ReviewError.malformed(field: "request.objects")) {
      try ConversionRequest(review: review.jsonBytes)
    }
  }
}
