"""Recognizes the files that are sent only if the user names them, by the same signs as `das` (ADR 29). A client with a
sandbox needs no `das`, so libs/clients/private-files cannot decide."""

from __future__ import annotations

import os
import re
from collections.abc import Collection
from pathlib import Path

# A larger file is data, and is not searched (bytes).
SEARCHED_BYTES_MAX = 128 * 1024
COPY_ENDING = re.compile(r'(?<=.)(~|\.(bak|backup|old|orig|save|sw[op]))$')
ENVIRONMENT_NAME = re.compile(r'^\.env(rc|[-_~.].*)$|\.env$', re.IGNORECASE | re.DOTALL)
TEMPLATE_NAME = re.compile(r'[-_.](example|sample|template|dist)$|^\.?(example|sample|template)\.env$', re.IGNORECASE)
SECRET_NAME = re.compile(
    r'^(\.?(\w+[_-])?tokens?|\.?(git-)?credentials.*|[._]netrc|\.pgpass|krb5cc_.*|x509up_.*)$'
    r'|\.(tfstate(\.backup)?|kdbx|p12|pfx|keytab)$'
)
CODE_NAME = re.compile(r'\.([cm]?[jt]sx?|py[ic]?|rb|go|rs|java|[ch](pp)?|md|rst|html)$')
SETTING_NAME = re.compile(r'^\.?[^.]*$|\.(json|ya?ml|toml|ini|cfg|co?nf|config|properties|tfvars|xml)$')
# A private key, or a token of a cluster. A header without a body occurs in source code.
KEY = re.compile(
    r'-----BEGIN [A-Z\d ]{0,20}PRIVATE KEY.{0,200}?[A-Za-z\d+/]{60}|PuTTY-User-Key-File-\d: \w'
    r'|AGE-SECRET-KEY-1[A-Z\d]{58}|das_[a-z2-7]{10}_[\w-]{43}',
    re.DOTALL,
)
LOGIN_IN_URL = r'://[^/\s:@${]+:[^/\s@${]+@'
SECRET_ENDING = r'(password|passwd|secret|token|(api|access|secret)[_-]?key)'
SECRET_IN_SETTING = re.compile(
    rf"""(^[ \t]*(export |- )?|[{{,][ \t]*)["']?[\w.-]*{SECRET_ENDING}["']?[ \t]*[=:][ \t]*"""
    rf"""(?!null\b|true\b|false\b)["']?[^\s"'${{]|^[^#;\n]{{0,300}}{LOGIN_IN_URL}""",
    re.IGNORECASE | re.MULTILINE,
)
# The special tokens of language models.
HARMLESS = re.compile(r'(bos|eos|unk|pad|sep|cls|mask)_token')


def is_environment_name(name: str) -> bool:
    original = COPY_ENDING.sub('', name)
    return bool(ENVIRONMENT_NAME.search(original)) and not TEMPLATE_NAME.search(original)


def select_environment_files(paths: Collection[Path]) -> list[Path]:
    """An environment file can be a link to a file with any name, which is private too."""
    targets = {
        os.path.realpath(entry)
        for folder in {path.parent for path in paths}
        for entry in folder.iterdir()
        if is_environment_name(entry.name)
    }
    real = {path: os.path.realpath(path) for path in paths}
    return [path for path in paths if real[path] in targets or is_environment_name(os.path.basename(real[path]))]


def select_private(paths: Collection[Path], unit: Path) -> list[Path]:
    """Returns the private ones among the files of a module, a package or a folder with code."""
    # With the umask 077, no mode is a sign of a secret.
    has_modes = os.name == 'posix' and unit.is_dir() and not _is_owner_only(unit)
    environment_files = set(select_environment_files(paths))

    def is_closed(path: Path) -> bool:
        return any(_is_owner_only(place) for place in (path, *path.parents) if place.is_relative_to(unit))

    return [path for path in paths if path in environment_files or (has_modes and is_closed(path)) or _has_secret(path)]


def _is_owner_only(path: Path) -> bool:
    return path.stat().st_mode & 0o044 == 0


def _has_secret(path: Path) -> bool:
    name = COPY_ENDING.sub('', path.name)
    if SECRET_NAME.search(name) and not CODE_NAME.search(path.name):
        return True
    text = path.read_text('latin1') if path.stat().st_size <= SEARCHED_BYTES_MAX else ''
    if '\0' in text:
        return False
    return bool(KEY.search(text) or (SETTING_NAME.search(name) and SECRET_IN_SETTING.search(HARMLESS.sub('', text))))


def refuse_private(private: Collection[Path], named: Collection[Path]) -> None:
    """Raises `ValueError` unless `include=` names each of the files. Code can need one, so none is just omitted."""
    if unnamed := sorted({str(path) for path in private if path not in named}):
        raise ValueError(
            f'the sandbox would get {", ".join(unnamed[:5])}{", …" * (len(unnamed) > 5)}, which can contain secrets. '
            'To send such a file, name it in include=. Otherwise move it out of its folder'
        )
