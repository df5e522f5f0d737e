// A user who picks the file that the variable PHOTO names.
import 'dart:io';
import 'dart:typed_data';

enum ImageSource { gallery }

class ImagePicker {
  Future<XFile?> pickImage({required ImageSource source}) async => XFile();
}

class XFile {
  String? mimeType;
  Future<Uint8List> readAsBytes() => File(Platform.environment['PHOTO']!).readAsBytes();
}
