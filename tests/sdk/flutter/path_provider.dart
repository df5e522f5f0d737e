// The parts of path_provider that the Flutter example uses.
import 'dart:io';

var supportDirectory = Directory('support');

Future<Directory> getApplicationSupportDirectory() => supportDirectory.create();
