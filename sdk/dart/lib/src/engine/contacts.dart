import '../model.dart';
import 'context.dart';

const _prefix = 'contact/';

/// The user's own labels for other users. Each has its own row, because a user may have thousands.
final class Contacts {
  Contacts(this._context, Json rows) {
    for (final MapEntry(:key, :value) in rows.entries) {
      if (key.startsWith(_prefix)) _names[key.substring(_prefix.length)] = (value as Json)['name'] as String;
    }
    // Releases up to 1.5.0 store all contacts in one row.
    if (rows['contacts'] case final Json all) {
      all.forEach((user, name) => set(user, name as String));
      _context.save('contacts', null);
    }
  }

  final Context _context;
  final _names = <String, String>{}; // by user ID

  String? operator [](String user) => _names[user];

  /// Null removes the contact.
  void set(String user, String? name) {
    name == null ? _names.remove(user) : _names[user] = name;
    _context.save('$_prefix$user', name == null ? null : {'name': name});
  }

  void clear() {
    for (final user in _names.keys.toList()) {
      set(user, null);
    }
  }
}
