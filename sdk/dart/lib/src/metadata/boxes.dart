// MP4, QuickTime, HEIC and AVIF, which consist of nested boxes. Their tables hold offsets into the file, so metadata is
// overwritten in place, without loading a video into memory. Their orientation is not part of the metadata.
import 'dart:io';
import 'dart:math';
import 'dart:typed_data';

import 'bytes.dart';

const _fileKept = {'ftyp', 'styp', 'moov', 'mdat', 'moof', 'mfra', 'sidx', 'ssix', 'wide'};
const _movieRemoved = {'udta', 'meta', 'uuid', 'free', 'skip'};
const _emptyXmp = '<x:xmpmeta xmlns:x="adobe:ns:meta/"/>';
const _blockBytes = 65536;
const _trailerMax = 65536; // more bytes could be the rest of an `mdat` box whose size is wrong

typedef _Range = ({int start, int end});
typedef _Box = ({String type, int start, _Range body});

extension CleanBoxes on RandomAccessFile {
  void cleanBoxes() {
    for (final box in _boxesIn((start: 0, end: lengthSync()))) {
      if (box.type == 'moov') {
        _cleanMovie(box);
      } else if (box.type == 'meta' && _read(box.body, 24).hasText(20, 'pict')) {
        _cleanImage(box);
      } else if (!_fileKept.contains(box.type)) {
        _blank(box);
      }
    }
  }

  Uint8List _read(_Range range, [int? limit]) {
    final length = range.end - range.start;
    return (this..setPositionSync(range.start)).readSync(min(length, limit ?? length));
  }

  void _write(int at, List<int> bytes) => (this..setPositionSync(at)).writeFromSync(bytes);

  /// Turns the data that some phones append after the media into a box.
  Iterable<_Box> _boxesIn(_Range range, [int skipped = 0]) sync* {
    var hasMedia = false;
    for (var at = range.start + skipped; at + 8 <= range.end;) {
      final head = _read((start: at, end: range.end), 16);
      final (header, size) = switch (head.numbers.getUint32(0)) {
        0 => (8, range.end - at),
        1 => (16, head.numbers.getInt64(8)),
        final size => (8, size),
      };
      final type = head.textAt(4, 4);
      if (size < header || size > range.end - at) {
        check(hasMedia && range.end - at <= _trailerMax && type != 'meta' && !_fileKept.contains(type));
        _write(at, Uint8List(4)); // the box extends to the end
        continue;
      }
      hasMedia |= type == 'mdat';
      yield (type: type, start: at, body: (start: at + header, end: at + size));
      at += size;
    }
  }

  void _blank(_Box box) {
    _write(box.start + 4, 'free'.codeUnits);
    for (var at = box.body.start; at < box.body.end; at += _blockBytes) {
      _write(at, Uint8List(min(_blockBytes, box.body.end - at)));
    }
  }

  /// [parent] is a movie or a track.
  void _cleanMovie(_Box parent) {
    for (final box in _boxesIn(parent.body)) {
      if (_movieRemoved.contains(box.type)) _blank(box);
      if (box.type == 'trak' && parent.type == 'moov') _cleanMovie(box);
    }
  }

  void _cleanImage(_Box meta) {
    final boxes = _boxesIn(meta.body, 4).toList();
    _Range bodyOf(String type) => boxes.where((box) => box.type == type).firstOrNull?.body ?? (start: 0, end: 0);
    final types = _metadataItems(bodyOf('iinf'));
    if (types.isEmpty) return;
    final read = _readerOf(_read(bodyOf('iloc')));
    final (version, sizes) = (read(4) >> 24, read(2));
    final [offsetSize, lengthSize, baseSize, indexSize] = [
      for (final shift in [12, 8, 4, 0]) sizes >> shift & 15,
    ];
    final idLength = version < 2 ? 2 : 4;
    final file = (start: 0, end: lengthSync());
    var total = 0;
    for (var items = read(idLength); items > 0; items--) {
      final type = types[read(idLength)];
      final method = version > 0 ? read(2) & 15 : 0;
      final isElsewhere = read(2) != 0;
      final source = method == 1 ? bodyOf('idat') : file;
      final base = source.start + read(baseSize);
      final extents = <_Range>[];
      for (var count = read(2); count > 0; count--) {
        if (version > 0) read(indexSize);
        final (start, length) = (base + read(offsetSize), read(lengthSize));
        total += type == null ? 1 : length; // bounds the work for a crafted table
        check(total <= file.end);
        if (type == null) continue;
        check(method < 2 && !isElsewhere && length > 0 && start + length <= source.end);
        extents.add((start: start, end: start + length));
      }
      if (extents.isNotEmpty) _emptyItem(type!, extents);
    }
  }

  /// Returns the types of an image's Exif and XMP items, by ID.
  Map<int, String> _metadataItems(_Range iinf) {
    final types = <int, String>{};
    for (final box in _boxesIn(iinf, _read(iinf, 1).firstOrNull == 0 ? 6 : 8).where((box) => box.type == 'infe')) {
      final body = _read(box.body, 14);
      check(body[0] >= 2);
      final idLength = body[0] == 2 ? 2 : 4;
      if (body.textAt(6 + idLength, 4) case ('Exif' || 'mime') && final type) {
        types[_readerOf(body, 4)(idLength)] = type;
      }
    }
    return types;
  }

  /// Replaces an item's content with an empty one of the same length.
  void _emptyItem(String type, List<_Range> extents) {
    final item = Uint8List.fromList([for (final extent in extents) ..._read(extent)]);
    final isExif = type == 'Exif';
    final orientation = isExif ? orientationOf(item.part(min(item.length, 4 + _readerOf(item)(4)))) : 1;
    final empty = isExif ? [0, 0, 0, 6, ...'Exif'.codeUnits, 0, 0, ...exifWith(orientation)] : _emptyXmp.codeUnits;
    item.fillRange(0, item.length, isExif ? 0 : 0x20);
    if (empty.length <= item.length) item.setAll(0, empty);
    var at = 0;
    for (final (:start, :end) in extents) {
      _write(start, item.part(at, at += end - start));
    }
  }
}

/// Reads big-endian numbers of the given lengths, one after the other.
int Function(int length) _readerOf(Uint8List bytes, [int at = 0]) => (length) {
  var value = 0;
  for (var i = 0; i < length; i++) {
    check(value < 1 << 48); // no sum of offsets can overflow
    value = value << 8 | bytes[at++];
  }
  return value;
};
