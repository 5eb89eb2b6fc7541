"""The annotations of the classes and functions that a call receives."""

import sys

import pytest

pytestmark = pytest.mark.skipif(sys.version_info < (3, 14), reason='older versions compute annotations at once')


def test_a_call_sees_the_type_hints_of_the_caller(run_python):
    lines = run_python("""
        import dataclasses, typing
        from das_node import Cluster

        class Owner:
            pets: list[Pet]

        @dataclasses.dataclass
        class Pet:
            owner: Owner | None

        class Dog(Pet):
            age: int

        class Row(typing.TypedDict):
            pet: Pet

        class Pair(typing.NamedTuple):
            left: Pet

        def describe(_: Pet | None = None, *, width: int = 1) -> str:
            return str([typing.get_type_hints(one) for one in (Owner, Pet, Dog, Row, Pair, describe)] * width)

        with Cluster() as cluster:
            print(cluster.submit(describe).result())
            print(describe())
    """)
    assert lines[0] == lines[1]


def test_a_name_for_type_checkers_does_not_stop_a_call_or_send_other_variables(run_python):
    lines = run_python("""
        import dataclasses, threading, typing
        from das_node import Cluster

        if typing.TYPE_CHECKING:
            from pandas import DataFrame

        unpicklable = threading.Condition()

        @dataclasses.dataclass
        class Table:
            rows: int
            frame: DataFrame | None = None

            def grow(self, frames: list[DataFrame]) -> Table:
                return Table(self.rows + 1)

        def work(table: Table, frame: DataFrame = None):
            def inner(frame: DataFrame): ...

            return table.grow([]), typing.get_type_hints(Table, {'DataFrame': str}), inner

        with Cluster() as cluster:
            print(*cluster.submit(work, Table(1)).result()[:2])
        DataFrame = bytes
        print(typing.get_type_hints(work)['frame'])
    """)
    assert lines == ["Table(rows=2, frame=None) {'rows': <class 'int'>, 'frame': str | None}", "<class 'bytes'>"]
