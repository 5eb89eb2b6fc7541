"""Parses a script without running it. Returns which functions of a job (`map`, `reduce` …) it defines, or its first
syntax error."""

from __future__ import annotations

import ast
import json
import os

from .definitions import FUNCTIONS, find_names, list_functions, read_source

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

    from .heads import InspectHead

TEXT_CHARS = 300
NO_LITERAL = 'PARAMS can only contain texts, numbers, True, False, None, lists and dicts, because it is read without running the script'
# Maximum length of a message (characters). A message can contain a long name from the script.
MESSAGE_CHARS = 1_000
# Python quotes the faulty line from the file of this name, if it exists. So the submitter must not choose the name.
NO_FILE = '<script>'


# Maximum number and total size of the other files of a bundle that are parsed. Syntax errors in further files are found
# when the script imports them.
FILES_MAX = 2_000
BYTES_MAX = 2 << 20


def inspect(head: InspectHead) -> JsonObject:
    if head['language'] == 'command':
        return inspect_command(head['text'])
    folder = head.get('folder')
    # The real folder of the script can contain any number of unrelated files, so they are not checked.
    found = inspect_script(read_source(head), head['filename'], folder or head.get('codeFolder'))
    if folder and 'fault' not in found:
        fault = fault_in(folder, head['filename'])
        if fault:
            return {'fault': fault}
    return found


def fault_in(folder: str, entry: str) -> JsonObject | None:
    """Returns the first syntax error in the other files of a bundle, in the order of their paths."""
    left = BYTES_MAX
    for path in python_files(folder)[:FILES_MAX]:
        if path == entry:
            continue
        with open(os.path.join(folder, path), 'rb') as file:
            source = file.read(left + 1)
        left -= len(source)
        if left < 0:
            return None
        fault = parse_fault(source, path)
        if fault:
            return fault
    return None


def parse_fault(source: bytes, path: str) -> JsonObject | None:
    try:
        ast.parse(source, NO_FILE)
    except SyntaxError as fault:
        return {**syntax_fault(fault, source.decode('utf-8', 'replace')), 'file': path}
    except (ValueError, RecursionError, MemoryError) as fault:
        message = 'nested too deeply' if not isinstance(fault, ValueError) else str(fault)
        return {'file': path, 'line': 1, 'column': 1, 'text': '', 'message': message}
    return None


def python_files(folder: str) -> list[str]:
    found = []
    for below, folders, names in os.walk(folder):
        folders.sort()
        found += [os.path.relpath(os.path.join(below, name), folder) for name in names if name.endswith('.py')]
    return sorted(found)


def inspect_script(text: str, filename: str, folder: str | None) -> JsonObject:
    try:
        tree = ast.parse(text, NO_FILE)
        # The compiler finds some errors that the parser misses, such as `return` outside a function. The code does not
        # run.
        compile(text, NO_FILE, 'exec', dont_inherit=True)
    except SyntaxError as fault:
        return {'fault': syntax_fault(fault, text)}
    except (ValueError, RecursionError, MemoryError) as fault:
        message = 'nested too deeply' if not isinstance(fault, ValueError) else str(fault)
        return {'fault': {'line': 1, 'column': 1, 'text': '', 'message': message}}
    found = {'functions': list_functions(find_names(tree, filename, folder))}
    node = find_params(tree)
    if node is None:
        return found
    try:
        value = ast.literal_eval(node)
        json.dumps(value, allow_nan=False)
    except (TypeError, ValueError, RecursionError, MemoryError):
        return {'fault': {'line': node.lineno, 'column': node.col_offset + 1, 'text': '', 'message': NO_LITERAL}}
    return {**found, 'params': {'line': node.lineno, 'value': value}}


def find_params(tree: ast.Module) -> ast.expr | None:
    """Returns the value of PARAMS, which describes the parameters of the script."""
    for node in tree.body:
        targets = node.targets if isinstance(node, ast.Assign) else [getattr(node, 'target', None)]
        if any(isinstance(target, ast.Name) and target.id == 'PARAMS' for target in targets):
            return getattr(node, 'value', None)
    return None


def inspect_command(text: str) -> JsonObject:
    """Checks the shell text of a command, without running it."""
    from .program import check

    fault = check(text)
    if fault is None:
        return {'functions': {name: name in ('map', 'main') for name in FUNCTIONS}}
    line, message = fault
    return {'fault': {'line': line, 'column': 1, 'text': '', 'message': message[:MESSAGE_CHARS]}}


def syntax_fault(fault: SyntaxError, text: str) -> JsonObject:
    line = max(1, fault.lineno or 1)
    lines = text.splitlines()
    shown = fault.text or (lines[line - 1] if line <= len(lines) else '')
    return {
        'line': line,
        'column': max(1, fault.offset or 1),
        'text': shown.rstrip('\n')[:TEXT_CHARS],
        'message': ('%s: %s' % (type(fault).__name__, fault.msg))[:MESSAGE_CHARS],
    }
