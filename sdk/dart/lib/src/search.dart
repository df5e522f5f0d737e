part of 'client.dart';

SearchRequest _searchRequest(String query, SearchFilters? filters, String? chat, String? after, int? limit) =>
    SearchRequest(
      query: query,
      chat: chat,
      after: after,
      limit: limit,
      sender: filters?.sender,
      sinceMs: filters?.since,
      untilMs: filters?.until,
      hasFile: filters?.hasFile == true ? true : null,
      exclude: filters?.exclude,
    );

/// Requests the pages of one search while its stream has a listener that is not paused.
///
/// An `async*` function would notice a cancellation only at its next page, so it could not withdraw a waiting request.
final class _Search {
  _Search(this._client, this._request);

  final ParleyClient _client;
  SearchRequest _request;
  void Function()? _withdraw;
  bool _isRunning = false;

  // Synchronous, so that a listener can pause or cancel before the next request.
  late final StreamController<SearchResults> pages = StreamController(
    sync: true,
    onListen: _run,
    onResume: _run,
    onCancel: () => _withdraw?.call(),
  );

  Future<void> _run() async {
    if (_isRunning) return;
    _isRunning = true;
    try {
      while (pages.hasListener && !pages.isPaused && !pages.isClosed) {
        final page = await _fetch().whenComplete(() => _withdraw = null);
        _request = SearchRequest.fromJson({..._request.json, 'after': page.next});
        pages.add(_withoutCleared(page));
        if (page.next.isEmpty) unawaited(pages.close());
      }
    } on ParleyException catch (error, trace) {
      pages.addError(error, trace);
      unawaited(pages.close());
    }
    _isRunning = false;
  }

  /// A search can overtake a queued request to clear a chat.
  SearchResults _withoutCleared(SearchResults page) {
    final kept = page.messages.where((one) => one.seq > (_client.chat(one.chat)?.clearedSeq ?? 0)).toList();
    return SearchResults.fromJson(writeFields({...page.json, if (page.messages.isNotEmpty) 'messages': kept}));
  }

  SearchResults get _localPage {
    final Engine(:cache, :outbox) = _client._engine;
    final limit = _request.limit > 0 ? _request.limit : pageSize;
    return SearchResults(messages: searchCache(cache, outbox, _request, limit));
  }

  Future<SearchResults> _fetch() => _client._shell.call((reply) {
    final requests = _client._engine.session.requests;
    void fail(ParleyException error) => error == plaintextRefused ? reply.done(_localPage) : reply.fail(error);
    if (_client._engine.overtakesConversion(_request.frame)) return fail(plaintextRefused);
    final call = requests.ask(_request, reply.done, fail, timeoutMs: queryTimeoutMs);
    _withdraw = () => _client._shell.run(() {
      requests.forget(call);
      reply.done(SearchResults());
    });
  });
}
