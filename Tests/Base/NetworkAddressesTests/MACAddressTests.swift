import NetworkAddresses
import Testing

@Suite struct MACAddressTests {
  @Test func `Parses and formats colon notation`() throws {
    let address = try #require(MACAddress("02:00:5E:10:00:0f"))
    #expect(address.bytes == [0x02, 0x00, 0x5e, 0x10, 0x00, 0x0f])
    #expect(address.description == "02:00:5e:10:00:0f")
    #expect(MACAddress(bytes: address.bytes) == address)
    #expect(!address.isMulticast)
    #expect(MACAddress.broadcast.description == "ff:ff:ff:ff:ff:ff")
    #expect(MACAddress.broadcast.isMulticast)
    #expect(MACAddress("33:33:ff:00:00:01")?.isMulticast == true)
  }

  @Test(arguments: [
    "", "02:00:5e:10:00", "02:00:5e:10:00:0f:01", "2:0:5e:10:0:f", "02-00-5e-10-00-0f",
    "02:00:5e:10:00:0g",
    "0200.5e10.000f", ":00:5e:10:00:0f", "02:00:5e:10:00:0f:",
  ])
  func `Rejects other notations`(text: String) {
    #expect(MACAddress(text) == nil)
  }

  @Test(arguments: [0, 5, 7]) func `Requires exactly six octets`(count: Int) {
    #expect(MACAddress(bytes: Array(repeating: 1, count: count)) == nil)
  }

  @Test func `Accepts numbers of up to 48 bits`() {
    #expect(MACAddress(number: 0x0200_5e10_000f)?.description == "02:00:5e:10:00:0f")
    #expect(MACAddress(number: 0xffff_ffff_ffff) == .broadcast)
    #expect(MACAddress(number: 1 << 48) == nil)
  }
}
