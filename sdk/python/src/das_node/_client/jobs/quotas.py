"""The quota that all calls and jobs of a `Cluster` share. It has the cluster's `rate`, and a call can pause it."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Mapping, Sequence
from contextlib import suppress
from hashlib import sha256
from pathlib import Path
from typing import Any

# A key has at most 200 characters, and needs room for a prefix and a digest.
NAME_CHARS_MAX = 170
TENANT_KEYWORDS = ('tenant_concurrency', 'tenant_rate')


def get_program_name() -> str:
    """Returns the name of the script, or `python` without one."""
    return os.path.basename(_find_script() or 'python')[:200]


def describe_cluster_quota(keywords: Mapping[str, Any]) -> dict[str, Any]:
    """Returns the quota for the keywords of a `Cluster`.

    Unrelated programs can have the same name, so the default key also depends on the folder. Even that can be equal,
    as in containers, so it depends on the rate too. A cluster without a `name` thus never changes the limit of another.
    """
    rate = keywords.get('rate')
    name = str(keywords.get('name', get_program_name()))
    shown = re.sub(r'[\x00-\x1f\x7f-\x9f\ud800-\udfff]', '?', name)[:NAME_CHARS_MAX]
    identity = name if 'name' in keywords else f'{name} {_describe_folder()} {rate}'
    if identity != shown:
        shown += '#' + sha256(identity.encode(errors='surrogatepass')).hexdigest()[:12]
    return {'key': f'pool:{shown}', 'rate': rate}


def combine_keywords(
    of_cluster: Mapping[str, Any], quota: Mapping[str, Any], of_job: Mapping[str, Any], has_items: bool
) -> dict[str, Any]:
    """Returns the keywords of a job. Its own replace those of its cluster, but its `rate` and `quotas` add limits.

    The cluster's `quota` comes first even without a rate, because a pause holds back the first quota. A script
    that gets no items may have no `map`, and could then name no quota. So its job names one only for a limit.
    """
    own = {name: value for name, value in of_job.items() if value is not None}
    has_tenant = 'tenant' in own or 'tenant' in of_cluster
    omitted = ('rate', *(() if has_tenant else TENANT_KEYWORDS))
    inherited = {name: value for name, value in of_cluster.items() if name not in omitted}
    by_key = {one['key']: one for one in (quota, *_list_quotas(of_cluster), *_list_quotas(own))}
    quotas = [{field: value for field, value in one.items() if value is not None} for one in by_key.values()]
    keywords = {**inherited, **own}
    has_limit = 'rate' in of_cluster or not keywords.keys().isdisjoint(('quotas', *TENANT_KEYWORDS))
    return {**keywords, 'quotas': quotas} if has_items or has_limit else keywords


def _list_quotas(keywords: Mapping[str, Any]) -> Sequence[Mapping[str, Any]]:
    quotas = keywords.get('quotas', ())
    if not isinstance(quotas, Sequence) or not all(isinstance(one, Mapping) and 'key' in one for one in quotas):
        raise TypeError(f"quotas must be a list such as [{{'key': 'stripe', 'rate': '25/s'}}], not {quotas!r}")
    return quotas


def _find_script() -> str | None:
    return getattr(sys.modules.get('__main__'), '__file__', None)


def _describe_folder() -> str:
    """Returns the folder of the program. A part with a digit is left out, because it may name a release."""
    script = _find_script()
    # An installed program, such as gunicorn, runs the application in its working directory.
    is_own = script and not Path(script).is_relative_to(sys.prefix)
    with suppress(FileNotFoundError):
        folder = Path(os.path.abspath(script)).parent if script and is_own else Path.cwd()
        return '/'.join('*' if re.search(r'\d', part) else part for part in folder.parts)
    return ''
