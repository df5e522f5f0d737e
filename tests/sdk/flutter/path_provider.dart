// The parts of path_provider that the Flutter guide uses.
import 'dart:io';

external Future<Directory> getApplicationSupportDirectory();
