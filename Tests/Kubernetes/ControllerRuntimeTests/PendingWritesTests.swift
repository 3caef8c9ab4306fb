import KubernetesAPI
import Testing

@testable import ControllerRuntime

@Suite struct PendingWritesTests {
  private typealias Writes = PendingWrites<NamespacedName, ConfigMap>

  private let key = NamespacedName(namespace: "metallb-system", name: "config")

  private func configMap(version: String, uid: String = "1") -> ConfigMap {
    ConfigMap(metadata: ObjectMeta(name: "config", uid: uid, resourceVersion: version))
  }

  private func currentVersion(_ writes: Writes, cached: ConfigMap?) -> String? {
    writes.latestObject(for: key, cached: cached)?.metadata.resourceVersion
  }

  @Test func `The write response is used until the informer delivers it`() {
    var writes = Writes()
    writes.beginWrite(of: key)
    #expect(currentVersion(writes, cached: configMap(version: "1")) == "1")
    writes.finishWrite(of: key, written: configMap(version: "3"))
    #expect(currentVersion(writes, cached: configMap(version: "1")) == "3")
    writes.observe(key, configMap(version: "2"))
    #expect(currentVersion(writes, cached: configMap(version: "2")) == "3")
    writes.observe(key, configMap(version: "3"))
    #expect(currentVersion(writes, cached: configMap(version: "3")) == "3")
    #expect(currentVersion(writes, cached: nil) == nil)
  }

  @Test func `A newer version that the informer delivers before the response takes precedence`() {
    var writes = Writes()
    writes.beginWrite(of: key)
    writes.observe(key, configMap(version: "4"))
    writes.finishWrite(of: key, written: configMap(version: "3"))
    #expect(currentVersion(writes, cached: configMap(version: "4")) == "4")
  }

  @Test func `An object that is deleted before the response arrives stays deleted`() {
    var writes = Writes()
    writes.beginWrite(of: key)
    writes.observe(key, configMap(version: "3"))
    writes.observe(key, nil)
    writes.finishWrite(of: key, written: configMap(version: "3"))
    #expect(currentVersion(writes, cached: nil) == nil)
  }

  @Test func `A deletion after the response clears the pending write`() {
    var writes = Writes()
    writes.beginWrite(of: key)
    writes.finishWrite(of: key, written: configMap(version: "3"))
    writes.observe(key, nil)
    #expect(currentVersion(writes, cached: nil) == nil)
  }

  @Test func `A deleted object is hidden until an object with a new UID appears`() {
    var writes = Writes()
    writes.beginWrite(of: key)
    writes.finishWrite(of: key, deleted: configMap(version: "3"))
    #expect(currentVersion(writes, cached: configMap(version: "3")) == nil)
    writes.observe(key, configMap(version: "4"))
    #expect(currentVersion(writes, cached: configMap(version: "4")) == nil)
    writes.observe(key, configMap(version: "6", uid: "2"))
    #expect(currentVersion(writes, cached: configMap(version: "6", uid: "2")) == "6")
  }

  @Test func `A failed write changes nothing`() {
    var writes = Writes()
    writes.beginWrite(of: key)
    writes.recordFailedWrite(of: key)
    #expect(currentVersion(writes, cached: configMap(version: "1")) == "1")
  }

  @Test func `Only other clients' changes that arrive during a write are reported`() {
    var writes = Writes()
    writes.beginWrite(of: key)
    let needsHandling = writes.observe(key, configMap(version: "3"))
    #expect(!needsHandling)
    let own = writes.finishWrite(of: key, written: configMap(version: "3"))
    #expect(!own)
    writes.beginWrite(of: key)
    writes.observe(key, configMap(version: "5"))
    let newer = writes.finishWrite(of: key, written: configMap(version: "4"))
    #expect(newer)
    writes.beginWrite(of: key)
    writes.observe(key, nil)
    let deleted = writes.recordFailedWrite(of: key)
    #expect(deleted)
    writes.beginWrite(of: key)
    let nothing = writes.recordFailedWrite(of: key)
    #expect(!nothing)
  }

  @Test func `The watch event for our own write is not reported as a change`() {
    var writes = Writes()
    writes.beginWrite(of: key)
    writes.finishWrite(of: key, written: configMap(version: "3"))
    let own = writes.observe(key, configMap(version: "3"))
    #expect(!own)
    let other = writes.observe(key, configMap(version: "4"))
    #expect(other)
  }

  @Test func `A newer version in the store takes precedence over the write response`() {
    var writes = Writes()
    writes.beginWrite(of: key)
    writes.finishWrite(of: key, written: configMap(version: "3"))
    #expect(currentVersion(writes, cached: configMap(version: "5")) == "5")
    #expect(writes.lastWrite(of: key, newerThan: configMap(version: "2").metadata) != nil)
    #expect(writes.lastWrite(of: key, newerThan: configMap(version: "3").metadata) == nil)
  }
}
