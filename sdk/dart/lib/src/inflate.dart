import 'dart:convert';
import 'dart:io';
import 'dart:typed_data';

const _sizeMax = 8 * 1024 * 1024;

/// Returns the text of a compressed message, which has its size in 4 bytes and then raw deflate data.
String inflate(List<int> message) {
  final size = message.take(4).fold(0, (value, byte) => value << 8 | byte);
  if (message.length < 4 || size > _sizeMax) throw FormatException('cannot decompress $size bytes');
  final filter = RawZLibFilter.inflateFilter(raw: true)..process(message.sublist(4), 0, message.length - 4);
  final output = BytesBuilder();
  for (var piece = filter.processed(); piece != null && output.length <= size; piece = filter.processed()) {
    output.add(piece);
  }
  if (output.length != size) throw FormatException('a compressed message does not contain $size bytes');
  return utf8.decode(output.takeBytes());
}
