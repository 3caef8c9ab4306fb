import FailoverForecasting
import KubernetesAPI

/// A forecast in the output of `status` and `explain`.
struct ForecastRow: ReportRow {
  /// Nil for the forecast of one Service.
  let traffic: FailoverModel.Traffic?
  let forecast: FailoverForecast

  static let fields: [ReportField<Self>] = [
    .init(key: "traffic") { .text($0.traffic?.rawValue) },
    .init(key: "seconds") { .number($0.forecast.seconds) },
    .init(key: "limit") { .text($0.forecast.limit.rawValue) },
    .init(key: "cause") { .text($0.forecast.cause) },
    .init(key: "remedy") { .text($0.forecast.remedy) },
  ]

  /// The line of `status`.
  var text: String {
    let subject =
      switch traffic {
      case .layer2, nil: "in layer 2 mode"
      case .bgp: "with BGP"
      case .internal: "inside the cluster"
      }
    return "Failover \(subject): \(forecast.text)."
  }
}
