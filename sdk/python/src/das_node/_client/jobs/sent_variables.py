"""Applies the keyword `env` to the environment variables of this program, by the rules of the TypeScript client."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from functools import cache
from pathlib import Path

from das_node._transfer.private_files import is_environment_name

from .variable_names import BASIC, DEBUGGING, MACHINE, OF_DAS, PLAIN_VALUE, SECRET_NAME, SENDABLE, SESSION

UNMASKED = 'DAS_UNMASKED_VARIABLES'
WITHHELD = 'DAS_WITHHELD_VARIABLES'
# The limit of the cluster for the list of withheld names.
WITHHELD_CHARS_MAX = 64 * 1024
OF_SHELL = '_ PWD OLDPWD SHLVL'
TOKEN = r'das_[a-z2-7]{10}_[\w-]{43}'
ASSIGNED_NAME = r'(?m)^[ \t]*(?:export )?(\w+) ?[=:]'


@cache
def _compile(names: str) -> re.Pattern[str]:
    return re.compile('|'.join(names.split()), re.ASCII)


def _is_in(name: str, *lists: str) -> bool:
    return any(_compile(names).fullmatch(name) for names in lists)


def select_values(env: Mapping[str, str | None]) -> dict[str, str]:
    """Returns the variables to send. None withholds one on purpose."""
    return {name: value for name, value in env.items() if value is not None}


def select_all(variables: Mapping[str, str], token: str | None) -> dict[str, str | None]:
    """Returns the meaning of `env='all'`. Nobody has named these variables as secrets, so logs show their plain words."""
    tokens = [known for known in (token, variables.get('DAS_TOKEN')) if known]
    env: dict[str, str | None] = {}
    for name, value in variables.items():
        if name == UNMASKED or _is_in(name, BASIC, OF_DAS):
            continue
        if _is_in(name, MACHINE):
            env[name] = None
        elif _is_in(name, SENDABLE) and not re.search(TOKEN, value) and not any(known in value for known in tokens):
            env[name] = value
    values = select_values(env)
    plain = [name for name in values if re.fullmatch(PLAIN_VALUE, values[name]) and not re.search(SECRET_NAME, name)]
    # Replicas share their workers only if this list is the same.
    return {**env, UNMASKED: ' '.join(sorted(plain))} if plain else env


def describe_withheld(names: Iterable[str], env: Mapping[str, object], include: Sequence[Path]) -> dict[str, str]:
    """Returns the entry of `surroundings` with the names that a worker lacks only because `env` omits them.

    A name begins with `?` if packages read it only to learn about the machine, or for debugging.
    """
    decided = {*env, *_list_assigned(include), UNMASKED, WITHHELD}
    omitted = sorted(name for name in names if name not in decided and re.fullmatch(r'\w[!-~]*', name, re.ASCII))
    marked = [mark + name for name in omitted if (mark := _choose_mark(name)) is not None]
    text = ' '.join(marked)
    if len(text) > WITHHELD_CHARS_MAX:
        # Kubernetes gives a pod several variables for each service of its namespace.
        text = ' '.join(name for name in marked if name[0] != '?')
    return {WITHHELD: text} if text else {}


@cache
def _choose_mark(name: str) -> str | None:
    """Returns None if a worker has its own value, or needs none."""
    if _is_in(name, BASIC, OF_DAS, OF_SHELL) or (_is_in(name, MACHINE) and _is_in(name, SESSION)):
        return None
    return '?' if _is_in(name, MACHINE, DEBUGGING) else ''


def _list_assigned(include: Sequence[Path]) -> list[str]:
    """A worker can load the variables of an included environment file."""
    names: list[str] = []
    for path in include:
        if is_environment_name(path.name):
            with suppress(OSError):
                names += re.findall(ASSIGNED_NAME, path.read_text(errors='replace'))
    return names
