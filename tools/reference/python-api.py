"""Prints the public classes and functions of `das_node` as JSON. It reads only their source."""

from __future__ import annotations

import ast
import json
import re
from pathlib import Path
from typing import Any

PACKAGE = Path(__file__).parents[2] / 'sdk/python/src/das_node'
LINE_CHARS = 90


def parse(module: str) -> ast.Module:
    return ast.parse((PACKAGE / f'{module.replace(".", "/")}.py').read_bytes())


def format_signature(name: str, function: ast.FunctionDef) -> str:
    """Omits `self`, and puts each parameter of a long signature on its own line."""
    arguments = function.args
    for group in (arguments.posonlyargs, arguments.args):
        group[:] = [argument for argument in group if argument.arg != 'self']
    parameters = re.sub(r'(: [^=]+)=', r'\1 = ', ast.unparse(arguments))
    result = f' -> {ast.unparse(function.returns)}' if function.returns and function.name != '__init__' else ''
    if len(name + parameters + result) <= LINE_CHARS:
        return f'{name}({parameters}){result}'
    lines = ''.join(f'    {parameter},\n' for parameter in split_parameters(parameters))
    return f'{name}(\n{lines}){result}'


def split_parameters(text: str) -> list[str]:
    parts: list[str] = []
    for piece in text.split(', '):
        if parts and len(re.findall(r'[\[(]', parts[-1])) > len(re.findall(r'[\])]', parts[-1])):
            parts[-1] += f', {piece}'
        else:
            parts.append(piece)
    return parts


def list_members(body: list[ast.stmt], owner: str) -> list[dict[str, Any]]:
    """Returns the public functions, properties and attributes that have a docstring. Overloads have none."""
    members = []
    for node, following in zip(body, [*body[1:], None]):
        if isinstance(node, ast.FunctionDef):
            name, doc = node.name, ast.get_docstring(node)
            is_property = any(ast.unparse(decorator).endswith('property') for decorator in node.decorator_list)
            kind = node.returns and ast.unparse(node.returns)
            signature = f'{name}: {kind}' if is_property else format_signature(name, node)
        elif isinstance(node, ast.AnnAssign) and following:
            name, doc = ast.unparse(node.target), ast.get_docstring(ast.Module([following], []))
            signature = f'{name}: {ast.unparse(node.annotation)}'
        else:
            continue
        if doc and not name.startswith('_'):
            members.append({'name': f'{owner}.{name}', 'signature': signature, 'doc': doc})
    return members


def describe_class(node: ast.ClassDef, name: str) -> dict[str, Any]:
    doc = ast.get_docstring(node)
    if doc is None:
        raise SystemExit(f'the public class {name} has no docstring')
    bases = ', '.join(map(ast.unparse, node.bases))
    signature = f'class {name}({bases})' if bases else f'class {name}'
    for member in node.body:
        if name in ('Cluster', 'Executor') and isinstance(member, ast.FunctionDef) and member.name == '__init__':
            # The package creates the objects of the other classes itself.
            signature = format_signature(name, member)
    return {'name': name, 'signature': signature, 'doc': doc, 'members': list_members(node.body, name)}


def list_classes(module: str) -> list[dict[str, Any]]:
    """Returns the classes that a module publishes: its own ones, and those that it imports from the package."""
    tree, prefix = parse(module), '' if module == '__init__' else f'{module}.'
    found = [node for node in tree.body if isinstance(node, ast.ClassDef)]
    for node in ast.walk(tree):
        if isinstance(node, ast.ImportFrom) and node.level and node.module:
            names = {alias.name for alias in node.names if alias.asname or not prefix}
            found += [each for each in parse(node.module).body if isinstance(each, ast.ClassDef) and each.name in names]
    return [describe_class(node, prefix + node.name) for node in found]


worker = parse('worker')
helpers = {'name': 'worker', 'signature': 'from das_node import worker', 'doc': ast.get_docstring(worker)}
print(json.dumps([*list_classes('__init__'), {**helpers, 'members': list_members(worker.body, 'worker')}, *list_classes('worker')]))
