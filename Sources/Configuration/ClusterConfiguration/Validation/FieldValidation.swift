/// Throws if the value is set and is outside the range.
func checkRange<Value: BinaryInteger>(
  _ value: Value?, _ range: ClosedRange<Value>, _ reason: FieldError.Reason, field: String
) throws(FieldError) {
  guard let value, !range.contains(value) else { return }
  throw FieldError(
    reason, field: field,
    "\(value) is out of range: must be between \(range.lowerBound) and \(range.upperBound)")
}

/// Throws on the first duplicate item.
///
/// - Parameter noun: The word for an item in the error message, such as `peer`.
func checkUnique(
  _ items: [String]?, _ noun: String, _ reason: FieldError.Reason, field: String
) throws(FieldError) {
  var seen: Set<String> = []
  for (index, item) in (items ?? []).enumerated() where !seen.insert(item).inserted {
    throw FieldError(
      reason, field: "\(field)[\(index)]",
      "duplicate definition of \(noun) \"\(item)\": remove the duplicate")
  }
}
