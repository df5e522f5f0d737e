// JPEG, PNG and WebP. A location can be in Exif, XMP, IPTC, a maker note, an embedded thumbnail or an appended video,
// so only the parts that are needed to display the image are kept.
import Foundation

private enum Marker {
  static let endOfImage = 0xd9, startOfScan = 0xda, jfif = 0xe0, exif = 0xe1, fill = 0xff

  /// The other application segments that affect decoding and colors, with their identifiers.
  static let kept = [0xe2: "ICC_PROFILE\0", 0xee: "Adobe"]
}

private let pngKept: Set = [
  "IHDR", "PLTE", "IDAT", "IEND", "CgBI", "tRNS", "gAMA", "cHRM", "sRGB", "iCCP", "cICP", "mDCV", "cLLI", "sBIT",
  "bKGD", "pHYs", "acTL", "fcTL", "fdAT",
]
private let webPKept: Set = ["VP8 ", "VP8L", "VP8X", "ALPH", "ANIM", "ANMF", "ICCP"]
private let webPFlags: (exif: UInt8, xmp: UInt8) = (0x08, 0x04)

func cleanJPEG(_ file: Data) throws -> Data {
  var (clean, at, hasExif) = (Data(file.prefix(2)), 2, false)
  while true {
    while try file.number(at: at, 1) == 0 { at += 1 }  // padding
    try checkFormat(file.number(at: at, 1) == 0xff)
    let marker = try file.number(at: at + 1, 1)
    if marker == Marker.endOfImage { return clean + file.part(at: at, 2) }
    if marker == Marker.fill {
      at += 1
      continue
    }
    var end = try at + 2 + file.number(at: at + 2, 2)
    try checkFormat(marker >= 0xc0 && !(0xd0...0xd8).contains(marker) && end >= at + 4 && end <= file.count)
    if marker == Marker.startOfScan { end = endOfScan(in: file, from: end) }
    let segment = file.part(at: at, end - at)
    if marker < Marker.jfif || Marker.kept[marker].map({ segment.has($0, at: 4) }) == true { clean.append(segment) }
    if marker == Marker.jfif, segment.has("JFIF\0", at: 4), segment.count >= 18 {
      clean.append(Data([0xff, 0xe0, 0, 16]) + segment.part(at: 4, 12) + Data(count: 2))  // without its thumbnail
    }
    if marker == Marker.exif, segment.has("Exif\0", at: 4), !hasExif {
      hasExif = true
      if let exif = rotation(in: segment.dropFirst(4)) {
        clean.append(Data(latin1: "\u{ff}\u{e1}\0\u{22}Exif\0\0") + exif)
      }
    }
    if marker == Marker.startOfScan, end == file.count { return clean }  // some cameras omit the end marker
    at = end
  }
}

func cleanPNG(_ file: Data) throws -> Data {
  var (clean, at, type) = (Data(file.prefix(8)), 8, "")
  while type != "IEND" {
    let size = try file.number(at: at, 4)
    try checkFormat(at + 12 + size <= file.count)
    type = file.type(at: at + 4)
    if type == "eXIf", let exif = rotation(in: file.part(at: at + 8, size)) {
      let chunk = Data(latin1: "eXIf") + exif
      clean.append(bigEndian(exif.count) + chunk + bigEndian(checksum(of: chunk)))
    }
    if pngKept.contains(type) { clean.append(file.part(at: at, 12 + size)) }
    at += 12 + size
  }
  return clean
}

func cleanWebP(_ file: Data) throws -> Data {
  let length = try 8 + file.number(at: 4, 4, isLittle: true)
  try checkFormat(length <= file.count)
  var (clean, at, flags) = (Data(file.prefix(12)), 12, UInt8(0))
  while at < length {
    let (type, size) = (file.type(at: at), try file.number(at: at + 4, 4, isLittle: true))
    try checkFormat(at + 8 + size <= length)
    if type == "EXIF", let exif = rotation(in: file.part(at: at + 8, size)) {
      clean.append(Data(latin1: "EXIF\u{1a}\0\0\0") + exif)
      flags = webPFlags.exif
    }
    if webPKept.contains(type) { clean.append(file.part(at: at, 8 + size) + Data(count: size % 2)) }
    at += 8 + size + size % 2
  }
  clean.replaceSubrange(4..<8, with: Data(bigEndian(clean.count - 8).reversed()))
  if clean.has("VP8X", at: 12), clean.count > 20 { clean[20] = clean[20] & ~(webPFlags.exif | webPFlags.xmp) | flags }
  return clean
}

/// The replacement for an Exif block. An upright image needs none.
private func rotation(in block: Data) -> Data? {
  let value = orientation(in: block)
  return value > 1 ? exifBlock(orientation: value) : nil
}

/// The offset of the marker that ends the compressed data of a scan.
private func endOfScan(in file: Data, from start: Int) -> Int {
  file.withUnsafeBytes { (bytes: UnsafeRawBufferPointer) in
    var at = start
    while at + 1 < bytes.count {
      if bytes[at] == 0xff, bytes[at + 1] != 0, bytes[at + 1] != 0xff, bytes[at + 1] & 0xf8 != 0xd0 { return at }
      at += 1
    }
    return bytes.count
  }
}

private func bigEndian(_ value: Int) -> Data { Data([24, 16, 8, 0].map { UInt8(truncatingIfNeeded: value >> $0) }) }

/// CRC-32.
private func checksum(of bytes: Data) -> Int {
  var crc = UInt32.max
  for byte in bytes {
    crc ^= UInt32(byte)
    for _ in 0..<8 { crc = (crc >> 1) ^ (crc & 1 == 1 ? 0xedb8_8320 : 0) }
  }
  return Int(~crc)
}
