import Announcement
import ControllerRuntime

@testable import MetalLBSpeaker

extension SpeakerCore {
  /// Creates a core that handles no inputs, for tests of a single component.
  static func idle(manager: Manager, options: SpeakerOptions) -> SpeakerCore {
    SpeakerCore(manager: manager, settings: .init(options, toleratedOutage: .zero))
  }
}
