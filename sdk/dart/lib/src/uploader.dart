/// An HTTP PUT of the file at `path`. With `writeOnce`, it needs the header `If-None-Match: *`.
typedef FilePut = ({Uri url, String path, int size, String contentType, bool writeOnce});

/// `progress` receives the number of bytes sent so far. `done` receives the HTTP status, or 0 without a response.
typedef PutListener = ({void Function(int bytes) progress, void Function(int status) done});

/// Starts one attempt to upload a whole file of the outbox. Returns a function that aborts it.
/// Such an upload cannot resume, unlike one through a `FileTransport`.
typedef Uploader = void Function() Function(FilePut put, PutListener listener);
