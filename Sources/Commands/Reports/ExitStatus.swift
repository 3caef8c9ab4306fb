package import ChangePlanning
package import Diagnosis

/// The exit statuses of the user-facing commands. The help text and the CLI reference list them.
package enum ExitStatus: Int32, CaseIterable, Sendable {
  case success = 0
  case error = 1
  case problemFound = 2
  case stillDraining = 3
  /// `EX_USAGE` of sysexits.h, which ArgumentParser also uses.
  case usage = 64

  package var meaning: String {
    switch self {
    case .success: "The command succeeded, and no check failed."
    case .error: "An error occurred, or the result is inconclusive."
    case .problemFound: "A check failed, or a change is disruptive, unconfirmed or incomplete."
    case .stillDraining: "The node was not drained before the --wait timeout expired."
    case .usage: "The command line is invalid."
    }
  }
}

extension InspectionResult {
  package var exitStatus: ExitStatus {
    switch self {
    case .works, .looksHealthy: .success
    case .unclear: .error
    case .broken: .problemFound
    }
  }
}

extension DrainPlan.Progress {
  /// The exit status of `plan --drain --wait`.
  package var exitStatus: ExitStatus {
    switch self {
    case .drained: .success
    case .unknown: .error
    case .blocked: .problemFound
    case .draining: .stillDraining
    }
  }
}
