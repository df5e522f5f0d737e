"""A bot for end-to-end encrypted chats. Only this module needs the native library of sdk/crypto."""

from ._bot import EncryptedBot
from ._types import DecryptedMessage, EncryptedAttachment, Identity

__all__ = ["DecryptedMessage", "EncryptedAttachment", "EncryptedBot", "Identity"]
