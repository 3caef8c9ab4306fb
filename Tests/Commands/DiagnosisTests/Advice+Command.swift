@testable import Diagnosis

extension Advice {
  /// The command of a fix or of a next step.
  var command: String? {
    switch self {
    case .fix(let command, _): command.description
    case .nextStep(_, let command): command?.description
    }
  }
}
