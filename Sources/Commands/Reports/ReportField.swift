import KubernetesAPI

/// A row of a report. A single list of fields defines both the table columns and the JSON keys.
protocol ReportRow {
  /// The fields in column order.
  static var fields: [ReportField<Self>] { get }
}

extension ReportRow {
  var json: JSONValue {
    .object(
      JSONObject(
        Self.fields.compactMap { field -> (String, JSONValue)? in
          guard let key = field.key, let value = field.value(self) else { return nil }
          return (key, value)
        }))
  }
}

extension Array where Element: ReportRow {
  var json: JSONValue { .array(map(\.json)) }
}

/// A report field that appears as a table column, a JSON key, or both.
struct ReportField<Row>: Sendable {
  /// The column heading, or nil if the field appears only in JSON.
  var column: String?
  /// The JSON key, or nil if the field appears only in tables.
  var key: String?
  /// The lowest level of detail at which the column is shown.
  var minimumDetail = ReportDetail.overview
  /// The cell text for a row without a value. In JSON the member is omitted.
  var placeholder = "-"
  let value: @Sendable (Row) -> JSONValue?
}

/// The level of detail of a table. Each level includes the columns of the previous levels.
enum ReportDetail: Comparable {
  case overview, list, wide
}

/// Constructors for field values. Tables show a ``ReportField/placeholder`` for a missing value.
extension Optional where Wrapped == JSONValue {
  static func text(_ text: String?) -> Self { text.map { .string($0) } }

  static func number(_ number: (some BinaryInteger)?) -> Self { number.map { .integer(Int64($0)) } }

  static func list(_ items: [some CustomStringConvertible]) -> Self {
    .strings(items.map(\.description))
  }

  fileprivate var cell: String {
    switch self {
    case .string(let text)?: text
    case .array(let items)?: items.compactMap(\.stringValue).joined(separator: ",")
    case let value: value?.jsonText ?? ""
    }
  }
}

extension TextTable {
  /// - Parameter below: Returns the lines to show below a row, without a trailing newline.
  init<Row: ReportRow>(
    _ rows: [Row], _ detail: ReportDetail = .overview, below: (Row) -> TerminalText? = { _ in nil }
  ) {
    let columns = Row.fields.filter { $0.column != nil && $0.minimumDetail <= detail }
    self.init(header: columns.compactMap(\.column))
    for row in rows {
      let cells = columns.map { ($0.value(row).cell, $0.placeholder) }
      add(cells.map { $0.isEmpty ? $1 : $0 }, below: below(row))
    }
  }
}
