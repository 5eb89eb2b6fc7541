"""answer.py LINE [PROMPT ANSWER]… runs a line of bash on a terminal, types each answer after its prompt, and prints the screen."""

import os
import pty
import sys

line, *dialogue = sys.argv[1:]
pid, terminal = pty.fork()
if pid == 0:
    os.execvp('bash', ['bash', '-c', line])
unread = b''
while True:
    try:
        output = os.read(terminal, 4096)
    except OSError:
        break
    os.write(1, output)
    unread += output
    if dialogue and dialogue[0].encode() in unread:
        os.write(terminal, dialogue[1].encode() + b'\r')
        unread, dialogue = b'', dialogue[2:]
sys.exit(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
