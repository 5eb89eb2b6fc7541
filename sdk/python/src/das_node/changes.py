"""Reads from the text of a program which objects it seems to change."""

from __future__ import annotations

import ast
import inspect
import re
from functools import lru_cache
from types import CodeType

PART = r'(?:\.\w+|\[[^]\n]*\])'
ASSIGNMENT = r' *[-+*/|]?=(?!=)'
METHOD = r'\.(?:add|append|clear|extend|fill|fit|insert|load|pop|remove|set|sort|update)\w*\('
# Finds `name` in `x.name = …`, `x.name[…] += …`, `x.name.part = …` and `x.name.update(…)`.
CHANGED_ATTRIBUTE = re.compile(rf'(?<!\bself)\.(\w+)(?={PART}*(?:{ASSIGNMENT}|{METHOD}))')
# Finds `name` in `name[…] += …`, `name.part = …` and `name.update(…)`.
CHANGED_VARIABLE = re.compile(rf'(?<![\w.])(\w+)(?={PART}+{ASSIGNMENT}|{PART}*{METHOD})')


@lru_cache(maxsize=1)
def find_changed_attributes(text: str) -> frozenset[str]:
    """Returns the attributes that a text assigns or changes."""
    return frozenset(CHANGED_ATTRIBUTE.findall(text))


@lru_cache(maxsize=1)
def find_changed_variables(text: str) -> frozenset[str]:
    """Returns the variables whose object a text changes."""
    return frozenset(CHANGED_VARIABLE.findall(text))


def find_changed_by_functions(tree: ast.AST, text: str) -> frozenset[str]:
    """Returns the variables whose object the functions of a module change."""
    lines = text.split('\n')
    functions = (node for node in ast.walk(tree) if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)))
    return find_changed_variables(
        '\n'.join(line for one in functions for line in lines[one.lineno - 1 : one.end_lineno])
    )


@lru_cache(maxsize=1024)
def find_changed_by_code(code: CodeType) -> frozenset[str]:
    """Returns the variables whose object a function changes. Returns none if its text is unknown."""
    try:
        return find_changed_variables(inspect.getsource(code))
    except Exception:
        return frozenset()
