"""Records the finished steps of a tenant's copy, so that a repeated run does not revert what users have changed."""

import os
from pathlib import Path

from api import Failure


class Progress:
    """The file's first line names the job. Each other line has a step, a tab and the step's result."""

    def __init__(self, path: Path, job: str) -> None:
        self._path = path
        self._heading = f"undo tenant: {job}\n"
        text = path.read_text() if path.exists() else ""
        if text and not text.startswith(self._heading):
            raise Failure(f"{path} is not the progress of {job}; pass another file as --progress")
        self.has_started = bool(text)
        *lines, torn = text.removeprefix(self._heading).split("\n")
        if torn:  # by a full disk, for example
            os.truncate(path, path.stat().st_size - len(torn))
        self.results = {step: result for step, _, result in (line.partition("\t") for line in lines)}

    def start(self) -> None:
        self._path.write_text(self._heading)
        self.results = {}

    def add(self, step: str, result: str = "") -> None:
        self.results[step] = result
        with self._path.open("a") as file:
            file.write(f"{step}\t{result}\n")
