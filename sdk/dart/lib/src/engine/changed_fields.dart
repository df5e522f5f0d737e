// The requests that set only the fields in their list `changed` (sdk/conformance/README.md).
import '../model.dart';

const _names = {
  'settings': [
    'hide_read',
    'requests',
    'push.zone',
    'push.locale',
    'push.previews',
    'push.preview_choice',
    'push.quiet',
  ],
  'audience': ['online', 'last_seen'],
  'status': ['show', 'text', 'until_ms'],
  'card.set': ['avatar', 'large_avatar', 'locale', 'zone'],
};

/// Adds the list, unless the frame has one. An empty status gets none, and so clears the status.
Json withChangedFields(Json frame) {
  final type = frame['type'];
  final changed = _names[type]?.where((name) => _has(frame, name)).toList();
  if (changed == null || frame['changed'] != null || (type == 'status' && changed.isEmpty)) return frame;
  return {
    ...frame,
    'changed': changed.isEmpty ? ['none'] : changed,
  };
}

bool _has(Json frame, String name) =>
    name.split('.').fold<Object?>(frame, (object, key) => object is Json ? object[key] : null) != null;
