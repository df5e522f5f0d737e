// The parts of dart:ui that the Flutter example uses.
import 'dart:isolate';
import 'dart:typed_data';

typedef VoidCallback = void Function();

enum AppLifecycleState { detached, resumed, inactive, hidden, paused }

enum ImageByteFormat { rawRgba, png }

abstract final class IsolateNameServer {
  external static SendPort? lookupPortByName(String name);
  external static bool registerPortWithName(SendPort port, String name);
  external static bool removePortNameMapping(String name);
}

abstract class Image {
  int get width;
  int get height;
  Future<ByteData?> toByteData({ImageByteFormat format});
  void dispose();
}

abstract class FrameInfo {
  Image get image;
}

abstract class Codec {
  Future<FrameInfo> getNextFrame();
}

external Future<Codec> instantiateImageCodec(Uint8List list, {int? targetWidth, bool allowUpscaling});
