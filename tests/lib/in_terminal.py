#!/usr/bin/env python3
"""Run a command in a terminal, and print what it writes there. Usage: in_terminal.py COLUMNS COMMAND...

Each line of the standard input is typed when the command has printed the prompt once more.
The prompt is the variable PROMPT, or "ready>".
"""
import fcntl
import os
import pty
import signal
import struct
import sys
import termios

lines = sys.stdin.buffer.readlines()
child, terminal = pty.fork()
if child == 0:
    fcntl.ioctl(0, termios.TIOCSWINSZ, struct.pack("4H", 50, int(sys.argv[1]), 0, 0))
    os.execvp(sys.argv[2], sys.argv[2:])
signal.alarm(120)
output = since_typing = b""
while True:
    try:
        piece = os.read(terminal, 65536)
    except OSError:  # the command has closed the terminal
        break
    if not piece:
        break
    output += piece
    since_typing += piece
    if lines and os.environb.get(b"PROMPT", b"ready>") in since_typing:
        os.write(terminal, lines.pop(0))
        since_typing = b""
sys.stdout.buffer.write(output.replace(b"\r\n", b"\n"))
sys.exit(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))
