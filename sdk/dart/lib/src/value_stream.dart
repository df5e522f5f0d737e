import 'dart:async';

/// A stream that has a current [value]. Each listener receives that value first, and then the changes.
abstract class ValueStream<T> extends Stream<T> {
  T get value;
}

/// A value that is computed only while it is used.
final class Computed<T> extends ValueStream<T> {
  Computed(this._compute);

  final T Function() _compute;
  final _changes = StreamController<T>.broadcast();
  Object? _version;

  @override
  T get value => _compute();

  @override
  bool get isBroadcast => true;

  @override
  StreamSubscription<T> listen(
    void Function(T)? onData, {
    Function? onError,
    void Function()? onDone,
    bool? cancelOnError,
  }) {
    final output = StreamController<T>()..add(value);
    output.onCancel = _changes.stream.listen(output.add, onDone: output.close).cancel;
    return output.stream.listen(onData, onError: onError, onDone: onDone, cancelOnError: cancelOnError);
  }

  void publishIfNew(Object version) {
    if (version != _version && _changes.hasListener) _changes.add(value);
    _version = version;
  }

  void close() => _changes.close();
}
