"""Lets one test drive both clients, and intercept their requests."""

import inspect
import json

import httpx


class Awaited:
    """Gives an AsyncBackend the interface of a Backend."""

    def __init__(self, backend, loop):
        self._backend = backend
        self._loop = loop
        self._wait = loop.run_until_complete

    def tenant(self, name):
        return Awaited(self._backend.tenant(name), self._loop)

    def __getattr__(self, name):
        def call(*args, **fields):
            result = getattr(self._backend, "aclose" if name == "close" else name)(*args, **fields)
            return self._iterate(result) if inspect.isasyncgen(result) else self._wait(result)

        return call

    def _iterate(self, items):
        while (item := self._wait(anext(items, None))) is not None:
            yield item


class Proxy(httpx.MockTransport):
    """Each step handles one request, and the last step handles all further ones. A step is a function or a frame."""

    def __init__(self, *steps):
        super().__init__(self._handle)
        self._steps = steps
        self.requests = []

    @property
    def bodies(self):
        return [json.loads(request.content) for request in self.requests]

    def _handle(self, request):
        self.requests.append(request)
        step = self._steps[min(len(self.requests), len(self._steps)) - 1]
        return step(request) if callable(step) else httpx.Response(200, json={"type": "done"} | step)


def forward(request):
    headers = {**request.headers, "accept-encoding": "identity"}
    # Without verification, httpx does not spend time on loading certificates. The server has no TLS.
    real = httpx.request(
        request.method, request.url, headers=headers, content=request.content, verify=False, timeout=60
    )
    return httpx.Response(real.status_code, content=real.content)


def lose_response(request):
    forward(request)
    raise httpx.ReadError("connection reset")


def status(code, **options):
    return lambda _: httpx.Response(code, **options)
