"""What `quorate` prints on a terminal, and in a pipe."""
import contextlib
import os
import pty
import subprocess

from support.case import QUORATE


def on_terminal(*words):
    reader, writer = pty.openpty()
    with subprocess.Popen([QUORATE, *words], stdout=writer, stderr=subprocess.DEVNULL):
        os.close(writer)
        text = b""
        with contextlib.suppress(OSError):  # Linux reports the end of a terminal's output as EIO
            while chunk := os.read(reader, 65536):
                text += chunk
    os.close(reader)
    return text.decode().replace("\r", "")


def in_pipe(*words):
    return subprocess.run([QUORATE, *words], capture_output=True, text=True).stdout
