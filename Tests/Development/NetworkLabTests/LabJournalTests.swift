import Glibc
import Testing

@testable import NetworkLab

struct LabJournalTests {
  @Test(arguments: [
    LabJournal.Entry.process(id: 12, startTime: 345_678), .directory("/run/metallb-lab/mlab-1234"),
    .interface("mlab-1234-0"), .namespace("mlab-1234-node-1"), .cgroup("mlab-1234"),
  ])
  func `Entries round-trip through the file`(_ entry: LabJournal.Entry) {
    #expect(LabJournal.parseEntry(LabJournal.line(for: entry)[...]) == entry)
  }

  @Test(arguments: ["", "process 12", "process x 1", "namespace", "directory a b", "other x"])
  func `Invalid lines are skipped`(_ line: String) {
    #expect(LabJournal.parseEntry(line[...]) == nil)
  }

  @Test func `A lab has an owner only while the process that created it is running`() throws {
    let path = "/tmp/lab-journal-\(getpid())-\(UInt32.random(in: 0...UInt32.max))"
    defer { unlink(path) }
    let journal = LabJournal(path: path)
    let startTime = try #require(LabJournal.startTime(ofProcess: getpid()))
    try journal.append(.process(id: getpid(), startTime: startTime + 1))
    #expect(try journal.ownerProcessID() == nil)
    try journal.append(.process(id: getpid(), startTime: startTime))
    #expect(try journal.ownerProcessID() == getpid())
  }
}
