"""Reads the application's iterator while a Writer sends its pieces: in two threads, or in two tasks."""

import asyncio
import contextlib
import contextvars
import threading
from collections.abc import AsyncIterable, AsyncIterator, Callable, Iterable, Iterator
from concurrent.futures import Future
from typing import Any

from ._io import run
from ._stream_buffer import Buffer, Piece
from ._stream_writer import Writer
from .types import Streamed

Source = Iterable[Piece] | Callable[[threading.Event], Iterable[Piece]]
AsyncSource = AsyncIterable[Piece] | Iterable[Piece]

_KEEPALIVE_S = 3
_CANCEL_S = 1  # the same interval for a source that can cancel its work
_CLEANUP_S = 5  # how long a cancelled call may take to mark its message as interrupted

_tasks: set[asyncio.Task[Any]] = set()  # the event loop has only weak references


def _iterator_of(pieces: Iterable[Piece]) -> Iterator[Piece]:
    if not isinstance(pieces, Iterable):
        advice = "use AsyncBackend" if isinstance(pieces, AsyncIterable) else "pass a generator, such as answer()"
        raise TypeError(f"stream: cannot iterate over the type {type(pieces).__name__}; {advice}")
    return iter(pieces)


def _close(iterator: Any) -> None:
    with contextlib.suppress(Exception):  # also if it has no such method
        iterator.close()


def _start_thread(target: Callable[[], None]) -> threading.Thread:
    thread = threading.Thread(target=contextvars.copy_context().run, args=(target,), name="parley-stream", daemon=True)
    thread.start()
    return thread


@contextlib.contextmanager
def _ending(buffer: Buffer) -> Iterator[None]:
    """Ends the buffer after the block. The writer raises the block's error after it has sent the earlier text."""
    try:
        yield
    except BaseException as error:
        buffer.end(error)
        if not isinstance(error, Exception):
            raise
    else:
        buffer.end()


def _read(iterator: Iterator[Piece], buffer: Buffer) -> None:
    try:
        with _ending(buffer):
            for piece in iterator:
                if not buffer.add(piece):
                    break
    finally:
        _close(iterator)


def stream_blocking(writer: Writer, pieces: Source) -> Streamed:
    """The iterator stays on the caller's thread, to which its database connection or transaction may belong."""
    buffer = Buffer()
    result: Future[Streamed] = Future()

    def call(function: Callable[[threading.Event], Iterable[Piece]]) -> Iterator[Piece]:
        yield from _iterator_of(function(buffer.ended))

    def write() -> None:
        try:
            result.set_result(run(writer.write(buffer, _CANCEL_S if callable(pieces) else _KEEPALIVE_S)))
        except BaseException as error:
            result.set_exception(error)
        buffer.end()

    iterator = call(pieces) if callable(pieces) else _iterator_of(pieces)
    with contextlib.ExitStack() as cleanup:
        cleanup.callback(_close, iterator)
        if earlier := run(writer.start()):
            return earlier
        cleanup.callback(_start_thread(write).join, _CLEANUP_S)
        _read(iterator, buffer)
        return result.result()


async def _read_async(iterator: AsyncIterator[Piece] | Iterator[Piece], buffer: Buffer, started: asyncio.Event) -> None:
    if not isinstance(iterator, AsyncIterator):
        with contextlib.ExitStack() as cleanup:
            cleanup.callback(_close, iterator)
            await started.wait()
            cleanup.pop_all()
        _start_thread(lambda: _read(iterator, buffer))  # it may block, so it must not run on the event loop
        return
    try:
        with _ending(buffer):
            await started.wait()
            async for piece in iterator:
                if not buffer.add(piece):
                    break
                await asyncio.sleep(0)  # the iterator itself may never suspend
    finally:
        if hasattr(iterator, "aclose"):
            await iterator.aclose()


def _forget(task: asyncio.Task[Any]) -> None:
    _tasks.discard(task)
    if not task.cancelled():
        task.exception()  # an error during the cleanup has no caller, and asyncio would log it


async def stream_async(writer: Writer, pieces: AsyncSource) -> Streamed:
    """The writer has its own task, so that it can mark the message as interrupted after a cancellation."""
    iterator = aiter(pieces) if isinstance(pieces, AsyncIterable) else _iterator_of(pieces)
    buffer = Buffer()
    started = asyncio.Event()

    async def write() -> Streamed:
        if earlier := await writer.start():
            return earlier
        started.set()
        return await writer.write(buffer, _CANCEL_S)

    reading = asyncio.create_task(_read_async(iterator, buffer, started))
    writing = asyncio.create_task(write())
    for task in (reading, writing):
        _tasks.add(task)
        task.add_done_callback(_forget)
    try:
        await asyncio.wait([writing])
        return writing.result()
    finally:
        if buffer.end(asyncio.CancelledError()):
            reading.cancel()
        if not writing.done():
            asyncio.get_running_loop().call_later(_CLEANUP_S, writing.cancel)
        await asyncio.wait([reading, writing], timeout=_CLEANUP_S)
