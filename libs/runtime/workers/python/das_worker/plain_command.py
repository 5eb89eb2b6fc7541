"""Recognizes shell text that only starts one program, such as `cp {} {/}`. The worker starts this program itself,
because the start of a shell takes as much CPU time as the start of a small program."""

from __future__ import annotations

import os
import re
from functools import lru_cache

PROGRAM = '[A-Za-z0-9_./][A-Za-z0-9_./+-]*'
# A character without a meaning for the shell, or a text in single quotes.
LITERAL = "[A-Za-z0-9_./,:@%+=-]|'[^']*'"
# The variable with the value of a placeholder.
VALUE = r'\$\{DAS_V[0-9_]+\+"\$DAS_V[0-9_]+"\}'
PIECE = re.compile('|'.join([LITERAL, VALUE, '"%s"' % VALUE]))
WORD = re.compile('(?:%s)+' % PIECE.pattern)
COMMAND = re.compile(r'[ \t]*(%s)((?:[ \t]+%s)*)[ \t\n]*' % (PROGRAM, WORD.pattern))
# The keywords and built-in commands of bash and dash. A program of the same name can behave differently.
OF_THE_SHELL = """. alias bg bind break builtin caller case cd chdir command compgen complete compopt continue coproc
declare dirs disown do done echo elif else enable esac eval exec exit export false fc fg fi for function getopts hash
help history if in jobs kill let local logout mapfile popd printf pushd pwd read readarray readonly return select set
shift shopt source suspend test then time times trap true type typeset ulimit umask unalias unset until wait while"""
# Variables with these prefixes make bash run other code first, or change how it finds and starts a program.
SHELL_SETTINGS = ('BASH', 'SHELLOPTS', 'EXECIGNORE', 'POSIXLY_CORRECT')


@lru_cache(maxsize=1)
def parse_plain(text: str) -> list[list[str]] | None:
    """Returns the program and its arguments, each as a list of pieces. Returns None if the text needs a shell."""
    found = COMMAND.fullmatch(text)
    if not found or found[1] in OF_THE_SHELL.split() or any(name.startswith(SHELL_SETTINGS) for name in os.environ):
        return None
    return [[found[1]], *map(PIECE.findall, WORD.findall(found[2]))]


def expand_plain(words: list[list[str]], env: dict[str, str]) -> list[str]:
    """Returns the words of `parse_plain` with the values of the placeholders, which are in `env`."""
    return [''.join([expand_piece(piece, env) for piece in word]) for word in words]


def expand_piece(piece: str, env: dict[str, str]) -> str:
    if piece[0] in '$"':
        return env[piece[piece.index('{') + 1 : piece.index('+')]]
    return piece.strip("'")
