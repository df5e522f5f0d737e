// The base classes and JSON mapping of the generated models.
import 'dart:convert' hide json;
import 'dart:math';

typedef Json = Map<String, Object?>;

/// A typed view of a JSON object of the protocol. An absent field has its default value.
abstract class Model {
  const Model(this.json);

  /// The object as it is sent, including fields that this version does not know. Do not modify it.
  final Json json;

  Json toJson() => json;

  @override
  String toString() => jsonEncode(json);
}

/// A request whose response has the type [R].
abstract class Request<R> extends Model {
  const Request(super.json);

  String get type;

  /// Whether the server deduplicates this request by its `client_msg_id`.
  bool get hasIdempotencyKey => false;

  Json get frame => {'type': type, ...json};

  R readResponse(Json frame);
}

abstract interface class WireEnum {
  /// The name of this value in JSON.
  String get wire;
}

/// A value from a newer server reads as the default.
E readEnum<E extends WireEnum>(Object? wire, List<E> values) =>
    values.firstWhere((value) => value.wire == wire, orElse: () => values.first);

List<T> readList<T>(Object? list) => List.unmodifiable(list as List<Object?>? ?? const []);

M? readModel<M>(Object? json, M Function(Json) read) => json == null ? null : read(json as Json);

List<M> readModels<M>(Object? list, M Function(Json) read) => readList<Json>(list).map(read).toList();

/// Converts models and enums to JSON, and omits null values.
Json writeFields(Json fields) => {
  for (final MapEntry(:key, :value) in fields.entries)
    if (value != null) key: _write(value),
};

Object? _write(Object? value) => switch (value) {
  Model() => value.json,
  WireEnum() => value.wire,
  List<Object?>() => value.map(_write).toList(),
  _ => value,
};

/// Returns null unless [text] is JSON.
Object? tryDecode(String text) {
  try {
    return jsonDecode(text);
  } on FormatException {
    return null;
  }
}

final _secure = Random.secure();

/// 128 random bits as hex digits.
String newSecret() => List.generate(32, (_) => _secure.nextInt(16).toRadixString(16)).join();

String newId() => base64Url.encode(List.generate(15, (_) => _secure.nextInt(256)));

const _base32 = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';

/// A ULID for `client_msg_id`. The server needs no deduplication hash for a cold message whose ID has its time.
String newMessageId(int serverMs) => [
  for (var shift = 45; shift >= 0; shift -= 5) _base32[(serverMs >> shift) & 31],
  for (var i = 0; i < 16; i++) _base32[_secure.nextInt(32)],
].join();
