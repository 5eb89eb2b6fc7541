"""Connects a script that has set up OpenTelemetry to the trace of its job (ADR 22). The worker never imports
OpenTelemetry itself, so other scripts pay nothing."""

from __future__ import annotations

import contextlib
import sys
import threading

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from .state import State

# A part waits for the export for at most 3 s. It waits in steps, so that a pause of the machine uses only one of them.
WAIT_STEP_S = 0.1
WAIT_STEPS_MAX = 30


class ScriptTracing:
    def __init__(self, state: State) -> None:
        self._state = state
        self._has_failed = False

    @contextlib.contextmanager
    def trace_part(self, traceparent: str | None) -> Iterator[None]:
        """Makes the span of the attempt the current span, and exports the spans of the script after the part. A batch
        processor would keep them for seconds, and the worker can be killed as soon as the part has ended."""
        with use_parent(traceparent):
            yield
        trace = sys.modules.get('opentelemetry.trace')
        flush = trace and getattr(trace.get_tracer_provider(), 'force_flush', None)
        if not flush or self._has_failed:
            return
        reason = self._export(flush)
        if reason is not None:
            # An unreachable collector would otherwise delay every part.
            self._has_failed = True
            sys.stderr.write(
                'the spans of the script were not exported (%s), so this worker no longer waits for them; check the '
                'address of the collector, and that a sandbox job has --network\n' % reason
            )

    def _export(self, flush: Callable[[], object]) -> str | None:
        """Returns the reason if the export has failed. It runs in a thread, because the SDK ignores a timeout."""
        errors: list[str] = []

        def run() -> None:
            try:
                flush()
            except Exception as error:
                errors.append(repr(error))

        thread = threading.Thread(target=run, daemon=True)
        try:
            thread.start()
        except RuntimeError as error:
            return str(error)
        for _ in range(WAIT_STEPS_MAX):
            thread.join(WAIT_STEP_S)
            if not thread.is_alive():
                return errors[0] if errors else None
            # The wait must not count toward the timeout of the last item.
            self._state.advance()
        return 'the export took too long'


@contextlib.contextmanager
def use_parent(traceparent: str | None) -> Iterator[None]:
    trace = sys.modules.get('opentelemetry.trace')
    if trace is None or traceparent is None:
        yield
        return
    _, trace_id, span_id, flags = (int(field, 16) for field in traceparent.split('-'))
    parent = trace.SpanContext(trace_id, span_id, is_remote=True, trace_flags=trace.TraceFlags(flags))
    with trace.use_span(trace.NonRecordingSpan(parent)):
        yield
