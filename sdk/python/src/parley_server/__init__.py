"""The server SDK of parley: tokens, the backend API, files, webhooks and streamed messages."""

from ._backend import Backend
from ._errors import ParleyError, ParleyWarning

__all__ = ["Backend", "ParleyError", "ParleyWarning"]
