import KubernetesAPI
import Testing

@testable import ControllerRuntime

@Suite struct PendingWritesTests {
  private typealias Writes = PendingWrites<NamespacedName, ConfigMap>

  private let key = NamespacedName(namespace: "metallb-system", name: "config")

  private func object(_ version: String, uid: String = "1") -> ConfigMap {
    ConfigMap(metadata: ObjectMeta(name: "config", uid: uid, resourceVersion: version))
  }

  private func current(_ writes: Writes, shown: ConfigMap?) -> String? {
    writes.current(key, cached: shown)?.metadata.resourceVersion
  }

  @Test func `The write response is used until the informer delivers it`() {
    var writes = Writes()
    writes.begin(key)
    #expect(current(writes, shown: object("1")) == "1")
    writes.finish(key, written: object("3"))
    #expect(current(writes, shown: object("1")) == "3")
    writes.observe(key, object("2"))
    #expect(current(writes, shown: object("2")) == "3")
    writes.observe(key, object("3"))
    #expect(current(writes, shown: object("3")) == "3")
    #expect(current(writes, shown: nil) == nil)
  }

  @Test func `A newer version that the informer delivers before the response takes precedence`() {
    var writes = Writes()
    writes.begin(key)
    writes.observe(key, object("4"))
    writes.finish(key, written: object("3"))
    #expect(current(writes, shown: object("4")) == "4")
  }

  @Test func `An object that is deleted before the response arrives stays deleted`() {
    var writes = Writes()
    writes.begin(key)
    writes.observe(key, object("3"))
    writes.observe(key, nil)
    writes.finish(key, written: object("3"))
    #expect(current(writes, shown: nil) == nil)
  }

  @Test func `A deletion after the response clears the pending write`() {
    var writes = Writes()
    writes.begin(key)
    writes.finish(key, written: object("3"))
    writes.observe(key, nil)
    #expect(current(writes, shown: nil) == nil)
  }

  @Test func `A deleted object is hidden until an object with a new UID appears`() {
    var writes = Writes()
    writes.begin(key)
    writes.finish(key, deleted: object("3"))
    #expect(current(writes, shown: object("3")) == nil)
    writes.observe(key, object("4"))
    #expect(current(writes, shown: object("4")) == nil)
    writes.observe(key, object("6", uid: "2"))
    #expect(current(writes, shown: object("6", uid: "2")) == "6")
  }

  @Test func `A failed write changes nothing`() {
    var writes = Writes()
    writes.begin(key)
    writes.fail(key)
    #expect(current(writes, shown: object("1")) == "1")
  }

  @Test func `Versions that arrive during a write count as changes, except the write itself`() {
    var writes = Writes()
    writes.begin(key)
    let needsHandling = writes.observe(key, object("3"))
    #expect(!needsHandling)
    let own = writes.finish(key, written: object("3"))
    #expect(!own)
    writes.begin(key)
    writes.observe(key, object("5"))
    let newer = writes.finish(key, written: object("4"))
    #expect(newer)
    writes.begin(key)
    writes.observe(key, nil)
    let deleted = writes.fail(key)
    #expect(deleted)
    writes.begin(key)
    let nothing = writes.fail(key)
    #expect(!nothing)
  }

  @Test func `The watch event for our own write is not reported as a change`() {
    var writes = Writes()
    writes.begin(key)
    writes.finish(key, written: object("3"))
    let own = writes.observe(key, object("3"))
    #expect(!own)
    let other = writes.observe(key, object("4"))
    #expect(other)
  }

  @Test func `A newer version in the store takes precedence over the write response`() {
    var writes = Writes()
    writes.begin(key)
    writes.finish(key, written: object("3"))
    #expect(current(writes, shown: object("5")) == "5")
    #expect(writes.lastWrite(of: key, newerThan: object("2").metadata) != nil)
    #expect(writes.lastWrite(of: key, newerThan: object("3").metadata) == nil)
  }
}
