import '../encryption/types.dart';
import '../errors.dart';
import '../model.dart';
import '../models.g.dart';
import 'chat_record.dart';
import 'context.dart';
import 'requests.dart';

const ciphertextType = 'application/octet-stream';
const _followerLength = 4096; // a follower counts once more for each such length of text

/// A request in the outbox.
final class Item {
  Item(this.number, Json row, int nowMs)
    : frame = row['frame'] as Json,
      createdMs = row['created_ms'] as int? ?? nowMs,
      readCount = row['read_count'] as int? ?? 0,
      files = readModels(row['files'], StoredFile.new),
      keepsMentions = row['keeps_mentions'] == true,
      inDoubt = row['in_doubt'] == true,
      secret = row['secret'] == true,
      shared = row['shared'] == true,
      clearEra = row['clear_era'] as String?,
      sent = readModel(row['sent'], Sent.fromJson),
      error = readModel(row['error'], (json) => ServerException(ErrorFrame.fromJson(json)));

  final int number, createdMs, readCount;
  final List<StoredFile> files;
  final replies = <Reply<Json>>[];

  /// A push handler has this request too, and may send it at any time.
  final bool shared;

  /// For a clear whose caller gave no seq: the cursor's era at the time of the call.
  final String? clearEra;

  /// The item was queued behind a conversion of its chat. It must not leave as plaintext, even if that fails.
  bool secret;
  Json frame;

  /// An edit that still needs the message's current mentions, because the server would otherwise remove them.
  bool keepsMentions;
  bool inDoubt;
  bool started = false;
  bool follows = false;
  bool followable = false;
  int returns = 0;

  /// The last attempt took the path for encrypted chats.
  bool isSealed = false;

  /// The server has rejected its ciphertext as `invalid` once.
  bool isDoubted = false;
  int sealFailures = 0;

  /// Why the item cannot be encrypted yet.
  ParleyException? delay;

  /// The item has come to the point at which it needs keys.
  bool needsKeys = false;

  /// When other items stop waiting for its encryption.
  int? stallsAt;
  Call? call;
  Sent? sent;
  ParleyException? error;

  /// When a confirmed change stops waiting for the cache.
  int? settlesAt;

  String get key => 'outbox/$number';
  String get type => frame['type'] as String;
  String? get id => frame['client_msg_id'] as String?;

  /// The application's name for the item.
  String get handle => id ?? 'change-$number';
  int get seq => frame['seq'] as int? ?? 0;
  bool get isOpen => sent == null && error == null;
  bool get editsText => type == 'message.edit' && frame['body'] != null && frame['metadata_only'] != true;
  bool get isRead => type == 'read' || type == 'thread.read';
  bool get endsChat => type == 'chat.leave' || type == 'chat.delete';
  bool get isChange => type != 'send' && !isRead;

  /// A reply follows its thread, so even slow mode must not reorder it with a request to follow or unfollow.
  bool get isAmongMessages => type == 'send' || type == 'thread.follow';

  /// The server has not executed the request, and is not about to.
  bool get isRevocable => sent == null && (error != null || !(inDoubt || (shared && !isRead)));
  int get weight => 1 + (frame['body'] as String? ?? '').length ~/ _followerLength;
  ReadMark get mark => (seq: seq, count: readCount);
  StoredFile? get nextFile => files.where((file) => file.attachment.ref.isEmpty).firstOrNull;

  Json get frameWithFiles => {
    ...frame,
    if (files.isNotEmpty) 'attachments': [...readList<Json>(frame['attachments']), ...files.map((it) => it.fields)],
  };

  Json toJson() => {
    'frame': frame,
    'created_ms': createdMs,
    'read_count': readCount,
    'keeps_mentions': keepsMentions,
    'in_doubt': inDoubt,
    'shared': shared,
    if (secret) 'secret': true,
    'clear_era': ?clearEra,
    'files': files,
    'sent': ?sent,
    if (error case final error?)
      'error': error is ServerException ? error.frame : ErrorFrame(name: error.name, message: error.message),
  };
}

/// Returns the items that would take the source away from an earlier forward, and the clears behind a leave. They wait
/// only for earlier items, so there is no deadlock.
Set<Item> waitingAmong(Iterable<Item> open) {
  final needed = <Object?>{}; // chats, and messages as (chat, seq)
  final waiting = <Item>{};
  for (final item in open) {
    final chat = item.frame['chat'];
    if (item.type == 'message.delete' && needed.contains((chat, item.seq))) waiting.add(item);
    final removesMany = item.type == 'chat.clear' || item.endsChat || item.frame['ban_id'] != null;
    if (removesMany && needed.contains(chat)) waiting.add(item);
    if (item.endsChat) needed.add(chat);
    if (item.frame['forward'] case final Json source) needed.addAll([source['chat'], (source['chat'], source['seq'])]);
  }
  return waiting;
}

/// A file in the application's own storage.
bool isExternal(Attachment file) => file.key.isEmpty && file.ref.startsWith(RegExp('https?:'));

/// The stored file that has another one's ciphertext, which is of the same size.
typedef SealedCopy = ({String id, String key});

/// The device's copy of a pending message's file. Its attachment has a `ref` once it is uploaded.
final class StoredFile {
  StoredFile(Json row)
    : id = row['id'] as String,
      attachment = Attachment.fromJson(row['attachment'] as Json),
      sealed = readModel(row['sealed'], (it) => (id: it['id'] as String, key: it['key'] as String)),
      begun = row['begun'] as String?,
      refMs = row['ref_ms'] as int? ?? 0;

  final String id;
  Attachment attachment;
  SealedCopy? sealed;

  /// The `ref` of the unfinished upload.
  String? begun;

  /// When the server issued the `ref`.
  int refMs;
  int progress = 0;

  Set<String> get ids => {id, uploadId};
  String get uploadId => sealed?.id ?? id;
  String get uploadType => sealed == null ? attachment.contentType : ciphertextType;
  Json get fields => {...attachment.json, 'key': ?sealed?.key};
  int get sentBytes => attachment.ref.isEmpty ? progress : attachment.size;

  void setRef(String? ref) {
    attachment = Attachment.fromJson(writeFields({...attachment.json, 'ref': ref}));
    begun = null;
  }

  Json toJson() => {
    'id': id,
    'attachment': attachment,
    'begun': ?begun,
    'ref_ms': refMs,
    if (sealed case (:final id, :final key)) 'sealed': {'id': id, 'key': key},
  };
}
