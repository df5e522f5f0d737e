/// The parley client. Start with [ParleyClient.start].
library;

export 'src/background.dart';
export 'src/client.dart';
export 'src/clock.dart';
export 'src/encryption/options.dart';
export 'src/encryption/types.dart';
export 'src/engine/cache.dart' show CacheLimits;
export 'src/errors.dart' hide cannotEncrypt, plaintextRefused, storageError;
export 'src/file_transport.dart' hide resolveLink, startHttp;
export 'src/logout.dart' show LogoutResult;
export 'src/model.dart' show Json, Model, Request;
export 'src/models.g.dart';
export 'src/outbox_files.dart' show OutgoingFile;
export 'src/search_filters.dart';
export 'src/sqlite_storage.dart';
export 'src/storage.dart';
export 'src/transport.dart';
export 'src/uploader.dart';
export 'src/value_stream.dart' show ValueStream;
export 'src/views.dart' hide ChatWithPending;
