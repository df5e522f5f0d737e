// The parts of image_picker that the Flutter example uses.
import 'dart:typed_data';

class ImagePicker {
  external Future<XFile?> pickImage({required ImageSource source});
}

enum ImageSource { camera, gallery }

abstract class XFile {
  String? get mimeType;
  Future<Uint8List> readAsBytes();
}
