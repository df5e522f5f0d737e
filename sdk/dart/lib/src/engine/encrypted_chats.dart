import '../encryption/types.dart';
import '../model.dart';
import '../models.g.dart';
import 'context.dart';

const _fileKeysMax = 10000;

/// What a client with encryption never forgets, whatever the server says: which chats are encrypted, and their drafts.
/// A later client without encryption adds no chat, but still refuses plaintext for these.
final class EncryptedChats {
  EncryptedChats(this._context, Json rows) {
    if (rows['encrypted'] case final Json row) {
      chats.addAll(readList(row['chats']));
      _peers.addAll({...?row['peers'] as Json?});
    }
    _drafts.addAll({...?rows['drafts'] as Json?});
  }

  final Context _context;
  final chats = <String>{};
  final Json _peers = {}; // user ID -> the direct chat's ID, which is empty until it is known
  final Json _drafts = {}; // by chat
  final _fileKeys = <(String chat, int seq, String ref), String>{}; // oldest first; not stored

  Json toJson() => {'chats': chats.toList(), 'peers': _peers};

  /// Whether the request addresses an encrypted chat, with `chat` or `to`.
  bool has(Json frame) => chats.contains(frame['chat']) || _peers.containsKey(frame['to']);

  /// The ID of the encrypted chat that the request addresses.
  String? chatOf(Json frame) {
    final id = _peers[frame['to']] ?? frame['chat'];
    return chats.contains(id) ? id as String : null;
  }

  /// Either argument may be empty.
  void add(String chat, String peer) {
    if (!_context.encrypts) return;
    if (chat.isNotEmpty && chats.add(chat)) {
      _context.save('encrypted', this);
      if (chats.length == 1) _context.act(CallLibrary('loaded')); // starts a lazy device
    }
    if (peer.isEmpty || (_peers[peer] ?? '') != '' || _peers[peer] == chat) return;
    _peers[peer] = chat;
    _context.save('encrypted', this);
  }

  /// Remembers the keys of a decrypted message's files. If a download had to fetch the message again, the server could
  /// return a plaintext one with the same `ref`.
  void addFileKeys(Message message) {
    for (final file in message.attachments.where((file) => file.key.isNotEmpty)) {
      final id = (message.chat, message.seq, file.ref);
      if (!message.unverifiedSender || !_fileKeys.containsKey(id)) _fileKeys[id] = file.key;
      if (_fileKeys.length > _fileKeysMax) _fileKeys.remove(_fileKeys.keys.first);
    }
  }

  String? fileKey(String chat, int seq, String ref) => _fileKeys[(chat, seq, ref)];

  /// The fields of the chat's state for a draft that stays on the device.
  Json? draftOf(String chat) => _drafts[chat] as Json?;

  void setDraft(String chat, Json? fields) {
    if (fields == null && !_drafts.containsKey(chat)) return;
    fields == null ? _drafts.remove(chat) : _drafts[chat] = fields;
    _context.save('drafts', _drafts);
    _context.changed(chat, row: true);
  }
}
