// The SDK's driver for live tests, with the native library.
import 'package:parley_encryption/parley_encryption.dart';

import '../../dart/test/driver.dart' as driver;

Future<void> main(List<String> arguments) => driver.run(arguments.sublist(0, 5), NativeCrypto(arguments[5]));
