"""Do not edit: `node tools/generate-docs.mjs` generates this module from libs/runtime/workers/src/python/heads.ts. Workers do
not receive it, so import it only under `if TYPE_CHECKING:`."""

# ruff: noqa: UP013
# fmt: off
from typing import Any, Literal, TypedDict, Union

from typing_extensions import NotRequired as Opt

InspectHead = TypedDict('InspectHead', {'codeFolder': Opt[str], 'filename': str, 'folder': Opt[str],
    'language': Literal['command', 'javascript', 'python'], 'text': str})
PlaceHead = TypedDict('PlaceHead', {'attempt': int, 'base': Opt[int], 'context': Opt[dict[str, Any]], 'from': int,
    'id': int, 'isRepeat': Opt[bool], 'job': str, 'line': Opt[str], 'needsStart': Opt[bool], 'part': str,
    'runningMax': int, 'timeoutMs': Opt[float], 'traceparent': Opt[str], 'wallMs': Opt[float]})
WriteConfinement = TypedDict('WriteConfinement', {'devices': list[str], 'version': int, 'writable': list[str]})
OwnEnvironment = TypedDict('OwnEnvironment', {'codeAt': Opt[int], 'codeFolder': Opt[str],
    'confinement': Opt[WriteConfinement], 'folder': str, 'ignoredSignals': Opt[list[int]], 'isRemote': Opt[bool],
    'mayLackPrograms': Opt[bool], 'modulePath': Opt[list[str]], 'variables': Opt[dict[str, str]]})
Limit = TypedDict('Limit', {'excess': str, 'option': str})
LimitMessage = TypedDict('LimitMessage', {'hint': str, 'limit': Opt[Limit], 'message': str})
Total = TypedDict('Total', {'diskBytes': int, 'memoryBytes': int})
EffectiveLimits = TypedDict('EffectiveLimits', {'commandOutputBytes': Opt[int], 'cpuMs': Opt[float], 'fileBytes': int,
    'itemOutputBytes': int, 'logBytes': int, 'logLinesPerSecond': int, 'memoryBytes': int, 'outputFileBytes': int,
    'processes': int, 'scratchBytes': int, 'stepOutputBytes': Opt[int], 'total': Total, 'wallMs': Opt[float],
    'words': dict[str, LimitMessage]})
ScriptHead = TypedDict('ScriptHead', {'codeFolder': Opt[str], 'context': Opt[dict[str, Any]],
    'env': Opt[dict[str, str]], 'exactParams': Opt[str], 'fields': Opt[list[str]], 'filename': str, 'files': Opt[str],
    'filesHint': Opt[str], 'folder': Opt[str], 'job': str, 'language': Literal['command', 'javascript', 'python'],
    'limits': Opt[EffectiveLimits], 'node': str, 'output': Opt[str], 'ownEnvironment': Opt[OwnEnvironment],
    'packages': Opt[str], 'params': dict[str, Any], 'strictJson': Opt[bool], 'text': str, 'umask': Opt[int]})
Spellings = TypedDict('Spellings', {'name': str, 'text': str})
Values = TypedDict('Values', {'blocks': Opt[Literal['file', 'input']], 'count': Opt[int],
    'fields': Opt[Literal['possible', 'required']], 'names': Opt[list[str]],
    'perLine': Opt[Union[Literal['varies'], int]], 'repeats': Opt[bool], 'spellings': Opt[list[Spellings]]})
Command = TypedDict('Command', {'graceMs': Opt[float], 'items': Literal['json', 'text'], 'live': Opt[bool],
    'once': Opt[bool], 'perItem': bool, 'results': Literal['json', 'text'], 'run': Literal['file', 'shell', 'words'],
    'skip': Opt[list[list[int]]], 'stdin': Opt[str], 'timed': Opt[bool], 'values': Opt[Values], 'words': list[str]})
Placeholder = TypedDict('Placeholder', {'base': Opt[int], 'field': Opt[str], 'mayBeEvaluated': Opt[bool], 'name': str,
    'position': Opt[int], 'use': Literal['argument', 'bound', 'integer', 'text']})
CommandHead = TypedDict('CommandHead', {'codeFolder': Opt[str], 'command': Command, 'context': Opt[dict[str, Any]],
    'env': Opt[dict[str, str]], 'exactParams': Opt[str], 'fields': Opt[list[str]], 'filename': str, 'files': Opt[str],
    'filesHint': Opt[str], 'folder': Opt[str], 'groups': Opt[list[str]], 'job': str,
    'language': Literal['command', 'javascript', 'python'], 'limits': Opt[EffectiveLimits], 'node': str,
    'output': Opt[str], 'ownEnvironment': Opt[OwnEnvironment], 'packages': Opt[str], 'params': dict[str, Any],
    'runsItems': Opt[bool], 'strictJson': Opt[bool], 'text': str, 'umask': Opt[int],
    'variables': dict[str, Placeholder], 'words': list[list[Union[Placeholder, str]]]})
Overlap = TypedDict('Overlap', {'runningMax': int, 'startedMax': int, 'timeoutMs': Opt[float], 'wallMs': Opt[float]})
WorkerJournal = TypedDict('WorkerJournal', {'isShared': bool, 'path': str, 'replay': Opt[str], 'stopFile': str})
MapHead = TypedDict('MapHead', {'attempt': int, 'base': Opt[int], 'batchSize': Opt[int], 'buckets': int,
    'context': Opt[dict[str, Any]], 'endsAtFailure': Opt[bool], 'from': int, 'isRepeat': Opt[bool], 'job': str,
    'jobSlot': Opt[int], 'journal': Opt[WorkerJournal], 'kind': Literal['map'], 'mayHaveEffects': Opt[bool],
    'overlap': Opt[Overlap], 'part': str, 'runMs': Opt[float], 'startsAhead': Opt[int], 'to': int,
    'traceparent': Opt[str]})
SplitHead = TypedDict('SplitHead', {'attempt': int, 'context': Opt[dict[str, Any]], 'from': int,
    'isRepeat': Opt[bool], 'itemsMax': Opt[int], 'job': str, 'kind': Literal['split'], 'part': str, 'to': int,
    'traceparent': Opt[str]})
ReduceHead = TypedDict('ReduceHead', {'attempt': int, 'context': Opt[dict[str, Any]], 'from': int,
    'isRepeat': Opt[bool], 'job': str, 'kind': Literal['reduce'], 'part': str, 'to': int, 'traceparent': Opt[str]})
GatherHead = TypedDict('GatherHead', {'attempt': int, 'context': Opt[dict[str, Any]], 'from': int,
    'isRepeat': Opt[bool], 'job': str, 'keyed': bool, 'kind': Literal['gather'], 'merge': bool, 'part': str,
    'to': int, 'traceparent': Opt[str]})
MainHead = TypedDict('MainHead', {'attempt': int, 'context': Opt[dict[str, Any]], 'from': int, 'hasInput': bool,
    'isRepeat': Opt[bool], 'job': str, 'kind': Literal['main'], 'part': str, 'to': int, 'traceparent': Opt[str]})
StoredBlock = TypedDict('StoredBlock', {'digest': str, 'from': int, 'no': int, 'to': int})
PartHead = Union[GatherHead, MainHead, MapHead, PlaceHead, ReduceHead, SplitHead]
