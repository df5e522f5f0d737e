// Pure functions that apply a chat's entries to its messages (docs/reference/derived-state.md). Each returns the same
// object if nothing changes.
import 'dart:convert' hide json;
import 'dart:math';

import '../encryption/types.dart';
import '../model.dart';
import '../models.g.dart';
import '../views.dart';
import 'message_fields.g.dart';

/// The expiry time of a message without a timer.
const never = 1 << 53;
const _quoteBytes = 200;
const _translations = 'parley.translations';

/// The fields of a message that the encryption library sets.
const endToEndFields = ['end_to_end', 'undecryptable', 'unverified_sender'];

/// What an edit replaces in an encrypted message, because its ciphertext has all of the content.
const sealedFields = [...ciphertextFields, 'stream', ...endToEndFields];
const _changes = {EntryKind.unknown, EntryKind.edited, EntryKind.deleted, EntryKind.reacted, EntryKind.pinned};
final _ciphertext = RegExp(r'^[\w+/]{43}\.[\w+/]+$');
final _variationSelector = RegExp('[\ufe0e\ufe0f]');

extension Entries on Message {
  /// The seq of the last entry that this copy reflects.
  int get asOf => json['as_of'] as int? ?? seq;

  /// The copy must be fetched again, because an entry changed it without giving the new content.
  bool get stale => json['stale'] == true;

  bool get isDisplayed => !_changes.contains(kind);
  bool get canBeLast =>
      isDisplayed && kind != EntryKind.role && kind != EntryKind.rules && !metadataOnly && !threadOnly;
  bool adds(String user) => kind == EntryKind.added && users.contains(user);
  bool readsChatFor(String user) => kind == EntryKind.text && sender == user && !threadOnly && !keepUnread;
  bool hasOwnReaction(String reaction) => reactions.any((one) => one.mine && _same(one, reaction));
  bool names(String user) => [sender, quote?.sender, ...users, ...mentions].contains(user);

  /// When the message or its quote disappears.
  int get deadline => min(_endOf(json), _endOf(quote?.json));

  /// Returns a copy with these fields. Null removes a field.
  Message patch(Json fields) => Message.fromJson(writeFields({...json, ...fields}));

  /// An edit keeps the annotations, which win over keys of the [given] metadata. A new text removes the translations.
  Json metadataAfterEdit(Object? given, {required bool editsText}) {
    final merged = <String, Object?>{
      ...(given is Json ? given : metadata),
      for (final key in patchedKeys.where(metadata.containsKey)) key: metadata[key],
    };
    if (editsText && !endToEnd) merged.remove(_translations);
    final keys = patchedKeys.where(merged.containsKey).toList();
    return {'metadata': merged.isEmpty ? null : merged, 'patched_keys': keys.isEmpty ? null : keys};
  }

  Message asDeleted() {
    if (deleted) return this;
    return patch({
      ..._removing([...deletedFields, ...endToEndFields]),
      if (kind == EntryKind.renamed) 'off': true,
      'deleted': true,
    });
  }

  /// Deletes the message for this user only.
  Message asHidden() => hidden ? this : asDeleted().patch({'hidden': true});

  /// Removes the content of the messages up to [clearedSeq]. A plaintext quote stays, because the server sends it.
  Message withoutCleared(int clearedSeq) {
    if (clearedSeq == 0 || hidden) return this;
    if (seq <= clearedSeq) {
      return Message(kind: EntryKind.text).patch({for (final key in positionFields) key: json[key]}).asHidden();
    }
    return endToEnd && (quote?.seq ?? never) <= clearedSeq ? _withQuote({'body': null, 'undecryptable': null}) : this;
  }

  /// An edit can encrypt an older plaintext message. Edits and quotes have no content type, so only their form tells.
  Message withoutCiphertext(bool isChatEncrypted) {
    if (endToEnd) return this;
    bool hides(String? text) => encrypted || (isChatEncrypted && _ciphertext.hasMatch(text ?? ''));
    final message = hides(body) ? _withoutContent() : this;
    return hides(quote?.body) ? message._withQuote({'body': null}) : message;
  }

  Message asPlaceholder() => _withoutContent()._withQuote({'body': null});

  Message _withoutContent() => patch({..._removing(ciphertextFields), 'content_type': encryptedContentType});

  Message withoutExpired(int nowMs) {
    if (deadline > nowMs) return this;
    return _endOf(json) <= nowMs ? asDeleted() : _withoutQuotedText();
  }

  /// Replaces the reaction counts of a channel's post. They do not say which reactions are the user's own.
  Message withCounts(List<Reaction> counts) => patch({
    'reactions': [
      for (final Reaction(:reaction, :count) in counts)
        Reaction(reaction: reaction, count: count, mine: hasOwnReaction(reaction)),
    ],
  });

  /// Applies a later entry of the same chat. As on the server, only a client with threads gets `last_reply_ms`.
  Message apply(Message entry, String me, {bool hasThreads = false}) {
    // The quote of an encrypted reply is built on the device, and can be older than the page that brought the reply.
    if (asOf >= entry.seq) return endToEnd && quote?.seq == entry.refSeq ? _requoted(entry) : this;
    final Message result;
    if (entry.kind == EntryKind.text) {
      result = entry.thread == seq
          ? patch({'replies': replies + 1, if (hasThreads) 'last_reply_ms': entry.tsMs})
          : this;
    } else if (entry.kind == EntryKind.deleted && entry.thread == seq) {
      result = patch({'deleted_replies': deletedReplies + 1});
    } else if (entry.refSeq == seq) {
      result = _changed(entry, me);
    } else {
      result = quote?.seq == entry.refSeq ? _requoted(entry) : this;
    }
    return identical(result, this) ? this : result.patch({'as_of': entry.seq});
  }

  Message _changed(Message entry, String me) {
    if (entry.kind == EntryKind.deleted && entry.users.isNotEmpty) return asHidden();
    if (deleted || entry.kind == EntryKind.deleted || entry.deleted) return asDeleted();
    if (entry.kind == EntryKind.reacted) return _reacted(entry, entry.sender == me);
    if (entry.kind != EntryKind.edited) return this;
    if (entry._lacksTextOf(sender)) return patch({'stale': true});
    final keys = entry.endsStream ? streamedFields : editedFields;
    return patch({
      for (final key in [...keys, if (endToEnd || entry.endToEnd) ...sealedFields]) key: entry.json[key],
    });
  }

  /// An encrypted edit proves only that its own sender wrote the text.
  bool _lacksTextOf(String author) => off || (endToEnd && sender != author);

  Message _reacted(Message entry, bool isMine) {
    final all = reactions;
    if (!all.any((one) => _same(one, entry.reaction))) all.add(Reaction(reaction: entry.reaction));
    final i = all.indexWhere((one) => _same(one, entry.reaction));
    final Reaction(:reaction, :count, :mine) = all[i];
    all[i] = Reaction(reaction: reaction, count: count + (entry.off ? -1 : 1), mine: isMine ? !entry.off : mine);
    return patch({'reactions': all.where((one) => one.count > 0).toList()});
  }

  Message _requoted(Message entry) {
    // A quote without a sender never changes. A deletion with `users` is only for this user, and keeps the
    // quotes that the server builds.
    if (quote!.sender.isEmpty || quote!.deleted || (entry.users.isNotEmpty && !endToEnd)) return this;
    if (entry.kind == EntryKind.deleted || entry.deleted) return _withoutQuotedText();
    if (entry.kind != EntryKind.edited) return this;
    if (entry._lacksTextOf(quote!.sender)) return patch({'stale': true});
    return _withQuote({
      'body': _excerpt(entry.body),
      'undecryptable': entry.json['undecryptable'],
      if (entry.endsStream) 'expires_ms': entry.json['expires_ms'],
    });
  }

  Message _withoutQuotedText() =>
      _withQuote({..._removing(deletedQuoteFields), 'deleted': true, 'undecryptable': null});

  Message _withQuote(Json fields) => quote == null
      ? this
      : patch({
          'quote': writeFields({...quote!.json, ...fields}),
        });
}

Json _removing(Iterable<String> keys) => {for (final key in keys) key: null};

int _endOf(Json? part) => switch (part) {
  {'deleted': true} => never,
  {'expires_ms': final int ms} when ms > 0 => ms,
  _ => never,
};

bool _same(Reaction one, String other) =>
    one.reaction.replaceAll(_variationSelector, '') == other.replaceAll(_variationSelector, '');

String _excerpt(String body) {
  var bytes = 0;
  return String.fromCharCodes(
    body.runes.takeWhile((rune) => (bytes += utf8.encode(String.fromCharCode(rune)).length) <= _quoteBytes),
  );
}
