import 'dart:io';

/// Returns null if [work] fails because a file or directory does not exist.
T? unlessGone<T>(T Function() work) {
  try {
    return work();
  } on PathNotFoundException {
    return null;
  }
}
