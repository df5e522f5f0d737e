// What the formats have in common. A read outside the bytes throws a RangeError.
import 'dart:math';
import 'dart:typed_data';

const _orientationTag = 0x0112;

extension Bytes on Uint8List {
  ByteData get numbers => ByteData.sublistView(this);

  /// A view, which shares the bytes.
  Uint8List part(int start, [int? end]) => Uint8List.sublistView(this, start, end);

  /// As much of the text as there is.
  String textAt(int at, int count) => String.fromCharCodes(this, min(at, length), min(at + count, length));
  bool hasText(int at, String text) => textAt(at, text.length) == text;
}

void check(bool isValid) => isValid ? null : throw RangeError('the file is damaged');

/// Returns the orientation in an Exif block, from 1 to 8. A damaged block counts as upright.
int orientationOf(Uint8List exif) {
  try {
    final tiff = exif.part(exif.hasText(0, 'Exif\x00') ? 6 : 0).numbers;
    final endian = tiff.getUint8(0) == 0x49 ? Endian.little : Endian.big;
    final directory = tiff.getUint32(4, endian);
    for (var i = 0; i < tiff.getUint16(directory, endian); i++) {
      final entry = directory + 2 + 12 * i;
      if (tiff.getUint16(entry, endian) != _orientationTag) continue;
      final orientation = tiff.getUint16(entry + 8, endian);
      return orientation >= 1 && orientation <= 8 ? orientation : 1;
    }
  } on RangeError {
    // An offset points outside the block.
  }
  return 1;
}

/// Returns an Exif block of 26 bytes that holds only the orientation.
List<int> exifWith(int orientation) {
  const header = [0x4d, 0x4d, 0, 42, 0, 0, 0, 8];
  final entry = [0x01, 0x12, 0, 3, 0, 0, 0, 1, 0, orientation, 0, 0]; // the tag, with one short
  return [...header, 0, 1, ...entry, 0, 0, 0, 0];
}
