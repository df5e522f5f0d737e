// JPEG, PNG and WebP. A location can be in Exif, XMP, IPTC, a maker note, an embedded thumbnail or an appended video,
// so only the parts that are needed to display the image are kept.
import 'dart:typed_data';

import 'bytes.dart';

const _endOfImage = 0xd9, _startOfScan = 0xda, _jfif = 0xe0, _exif = 0xe1;

/// The other application segments that affect decoding and colors, with their identifiers.
const _jpegKept = {0xe2: 'ICC_PROFILE\x00', 0xee: 'Adobe'};
final _pngKept = 'IHDR PLTE IDAT IEND CgBI tRNS gAMA cHRM sRGB iCCP cICP mDCV cLLI sBIT bKGD pHYs acTL fcTL fdAT'.split(
  ' ',
);
const _webpKept = {'VP8 ', 'VP8L', 'VP8X', 'ALPH', 'ANIM', 'ANMF', 'ICCP'};
const _webpHasExif = 0x08, _webpHasXmp = 0x04;

Uint8List cleanJpeg(Uint8List bytes) {
  final clean = BytesBuilder(copy: false)..add(bytes.part(0, 2));
  var hasExif = false;
  for (var at = 2; ;) {
    while (bytes[at] == 0) {
      at++; // decoders accept such padding
    }
    check(bytes[at] == 0xff);
    final marker = bytes[at + 1];
    if (marker == _endOfImage) return (clean..add(bytes.part(at, at + 2))).takeBytes();
    if (marker == 0xff) {
      at++; // a fill byte
      continue;
    }
    var end = at + 2 + bytes.numbers.getUint16(at + 2);
    check(marker >= 0xc0 && (marker < 0xd0 || marker > 0xd8) && end >= at + 4 && end <= bytes.length);
    if (marker == _startOfScan) end = _endOfScan(bytes, end);
    final segment = bytes.part(at, end);
    final identifier = _jpegKept[marker];
    if (marker < _jfif || (identifier != null && segment.hasText(4, identifier))) clean.add(segment);
    if (marker == _jfif && segment.hasText(4, 'JFIF\x00') && segment.length >= 18) {
      clean.add([0xff, _jfif, 0, 16, ...segment.part(4, 16), 0, 0]); // without its thumbnail
    }
    if (marker == _exif && segment.hasText(4, 'Exif\x00') && !hasExif) {
      hasExif = true;
      final orientation = orientationOf(segment.part(4));
      if (orientation > 1) clean.add([0xff, _exif, 0, 34, ...'Exif'.codeUnits, 0, 0, ...exifWith(orientation)]);
    }
    if (marker == _startOfScan && end == bytes.length) return clean.takeBytes(); // some cameras omit the end marker
    at = end;
  }
}

/// Returns the offset of the marker that ends the compressed data of a scan.
int _endOfScan(Uint8List bytes, int from) {
  for (var at = from; at + 1 < bytes.length; at++) {
    final next = bytes[at + 1];
    if (bytes[at] == 0xff && next != 0 && next != 0xff && next & 0xf8 != 0xd0) return at;
  }
  return bytes.length;
}

Uint8List cleanPng(Uint8List bytes) {
  final clean = BytesBuilder(copy: false)..add(bytes.part(0, 8));
  for (var (at, type) = (8, ''); type != 'IEND';) {
    final chunk = bytes.part(at, at + 12 + bytes.numbers.getUint32(at));
    type = chunk.textAt(4, 4);
    final orientation = type == 'eXIf' ? orientationOf(chunk.part(8, chunk.length - 4)) : 1;
    if (orientation > 1) clean.add(_pngExif(orientation));
    if (_pngKept.contains(type)) clean.add(chunk);
    at += chunk.length;
  }
  return clean.takeBytes();
}

Uint8List _pngExif(int orientation) {
  final content = [...'eXIf'.codeUnits, ...exifWith(orientation)];
  var crc = 0xffffffff;
  for (final byte in content) {
    crc ^= byte;
    for (var bit = 0; bit < 8; bit++) {
      crc = crc >> 1 ^ (crc.isOdd ? 0xedb88320 : 0);
    }
  }
  return Uint8List.fromList([0, 0, 0, 26, ...content, 0, 0, 0, 0])..numbers.setUint32(4 + content.length, ~crc);
}

Uint8List cleanWebp(Uint8List file) {
  final bytes = file.part(0, 8 + file.numbers.getUint32(4, Endian.little));
  final chunks = BytesBuilder()..add(file.part(0, 12));
  var flags = 0;
  for (var at = 12; at < bytes.length;) {
    final size = bytes.numbers.getUint32(at + 4, Endian.little);
    final chunk = bytes.part(at, at + 8 + size);
    final type = chunk.textAt(0, 4);
    final orientation = type == 'EXIF' ? orientationOf(chunk.part(8)) : 1;
    if (orientation > 1) {
      chunks.add([...'EXIF'.codeUnits, 26, 0, 0, 0, ...exifWith(orientation)]);
      flags = _webpHasExif;
    }
    if (_webpKept.contains(type)) [chunk, Uint8List(size % 2)].forEach(chunks.add);
    at += chunk.length + size % 2;
  }
  final clean = chunks.takeBytes();
  clean.numbers.setUint32(4, clean.length - 8, Endian.little);
  if (clean.hasText(12, 'VP8X')) clean[20] = clean[20] & ~(_webpHasExif | _webpHasXmp) | flags;
  return clean;
}
