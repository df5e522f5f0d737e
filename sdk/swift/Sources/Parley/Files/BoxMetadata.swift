// MP4, QuickTime, HEIC and AVIF, which consist of nested boxes. Their tables hold offsets into the file, so metadata is
// overwritten in place. Only the boxes' headers and the metadata are read, so a mapped video stays on disk.
import Foundation

private let fileKept: Set = ["ftyp", "styp", "moov", "mdat", "moof", "mfra", "sidx", "ssix", "wide"]
private let movieRemoved: Set = ["udta", "meta", "uuid", "free", "skip"]
private let trailerBytesMax = 65_536
private let emptyXMP = #"<x:xmpmeta xmlns:x="adobe:ns:meta/"/>"#

/// `whole` and `body` are slices of the file, so their indices are positions in it.
private struct Box {
  let whole: Data
  let body: Data

  /// A vendor has appended these bytes, which are not a box.
  var isTrailer = false
  var type: String { whole.type(at: 4) }

  var blanked: [CleanFile.Patch] {
    if isTrailer { return [(whole.indices, Data(latin1: "\0\0\0\0free"))] }
    return [(whole.part(at: 4, 4).indices, Data(latin1: "free")), (body.indices, Data())]
  }
}

func boxPatches(_ file: Data) throws -> [CleanFile.Patch] {
  try boxes(in: file).flatMap { box -> [CleanFile.Patch] in
    if box.type == "moov" { return try moviePatches(box) }
    if box.type == "meta", box.body.has("pict", at: 20) { return try imagePatches(box, in: file) }
    return fileKept.contains(box.type) ? [] : box.blanked
  }
}

private func boxes(in bytes: Data) throws -> [Box] {
  var (all, rest) = ([Box](), bytes)
  while rest.count >= 8 {
    let short = try rest.number(at: 0, 4)
    let (header, size) = short == 1 ? (16, try rest.number(at: 8, 8)) : (8, short == 0 ? rest.count : short)
    if size < header || size > rest.count {
      let trailer = Box(whole: rest, body: rest.dropFirst(8), isTrailer: true)
      try checkFormat(rest.count <= trailerBytesMax && trailer.type != "meta" && !fileKept.contains(trailer.type))
      try checkFormat(all.contains { $0.type == "mdat" })
      return all + [trailer]
    }
    all.append(Box(whole: rest.prefix(size), body: rest.prefix(size).dropFirst(header)))
    rest = rest.dropFirst(size)
  }
  return all
}

/// `parent` is a movie or a track.
private func moviePatches(_ parent: Box) throws -> [CleanFile.Patch] {
  try boxes(in: parent.body).flatMap { box -> [CleanFile.Patch] in
    if movieRemoved.contains(box.type) { return box.blanked }
    return box.type == "trak" && parent.type == "moov" ? try moviePatches(box) : []
  }
}

/// The types of an image's Exif and XMP items, by ID.
private func metadataItems(_ iinf: Data) throws -> [Int: String] {
  var types: [Int: String] = [:]
  for box in try boxes(in: iinf.dropFirst(iinf.first == 0 ? 6 : 8)) where box.type == "infe" {
    let version = try box.body.number(at: 0, 1)
    try checkFormat(version >= 2)
    let idLength = version == 2 ? 2 : 4
    let type = box.body.type(at: 6 + idLength)
    if type == "Exif" || type == "mime" { types[try box.body.number(at: 4, idLength)] = type }
  }
  return types
}

private func imagePatches(_ meta: Box, in file: Data) throws -> [CleanFile.Patch] {
  let children = try boxes(in: meta.body.dropFirst(4))
  func body(_ type: String) -> Data { children.first { $0.type == type }?.body ?? Data() }
  let (types, idat) = (try metadataItems(body("iinf")), body("idat"))
  if types.isEmpty { return [] }
  var iloc = body("iloc")
  func read(_ length: Int) throws -> Int {
    defer { iloc = iloc.dropFirst(length) }
    return try iloc.number(at: 0, length)
  }
  let (version, sizes) = (try read(4) >> 24, try read(2))
  let (offsetSize, lengthSize, baseSize, indexSize) = (sizes >> 12, sizes >> 8 & 15, sizes >> 4 & 15, sizes & 15)
  let idLength = version < 2 ? 2 : 4
  var (patches, total) = ([CleanFile.Patch](), 0)
  for _ in try 0..<read(idLength) {
    let type = types[try read(idLength)]
    let method = version > 0 ? try read(2) & 15 : 0
    let (isElsewhere, base) = (try read(2) != 0, try read(baseSize))
    let source = method == 1 ? idat : file
    var extents: [Data] = []
    for _ in try 0..<read(2) {
      if version > 0 { _ = try read(indexSize) }
      let (from, length) = (try base + read(offsetSize), try read(lengthSize))
      total += type == nil ? 1 : length  // bounds the work for a crafted table
      try checkFormat(total <= file.count)
      guard type != nil else { continue }
      try checkFormat(method < 2 && !isElsewhere && length > 0 && from + length <= source.count)
      extents.append(source.part(at: from, length))
    }
    if !extents.isEmpty { patches += try emptied(extents, isExif: type == "Exif") }
  }
  return patches
}

/// Replaces an item's content with an empty one of the same length.
private func emptied(_ extents: [Data], isExif: Bool) throws -> [CleanFile.Patch] {
  let item = Data(extents.joined())
  var empty = Data(latin1: isExif ? "\0\0\0\u{6}Exif\0\0" : emptyXMP)
  if isExif { empty.append(exifBlock(orientation: orientation(in: item.dropFirst(try 4 + item.number(at: 0, 4))))) }
  if empty.count > item.count { empty = Data() }
  var rest = empty + Data(repeating: isExif ? 0 : 0x20, count: item.count - empty.count)
  return extents.map { extent in
    defer { rest = rest.dropFirst(extent.count) }
    return (extent.indices, rest.prefix(extent.count))
  }
}
