"""In a Jupyter kernel, the output, warnings and tracebacks of calls appear under their cells."""
import pytest

from kernel import open_kernel


@pytest.fixture(scope='module')
def kernel(tmp_path_factory):
    with open_kernel(tmp_path_factory.mktemp('notebook')) as kernel:
        assert kernel.show('import das_node, os, time, warnings; cluster = das_node.Cluster()') == ''
        yield kernel
        kernel.run('cluster.close()')


def test_each_cell_shows_the_output_of_its_calls(kernel):
    for word in ('one', 'two'):
        shown = kernel.show(f'print("before"); cluster.submit(print, "{word}").result(); print("after")')
        assert shown == f'before\n{word}\nafter\n'


def test_a_call_that_outlasts_its_cell_still_shows_there(kernel):
    first = kernel.run("""
        def late():
            while not os.path.exists('gate'):
                time.sleep(0.01)
            os.system('echo from a child')
            warnings.warn('too late')
        future = cluster.submit(late)
    """)
    assert kernel.show('open("gate", "w").close(); future.result()') == ''
    assert kernel.shown[first].startswith('from a child\n') and 'UserWarning: too late' in kernel.shown[first]


def test_a_map_with_a_name_shows_its_output_under_its_cell(kernel):
    first = kernel.run("""
        def talk(word):
            print(word)
            warnings.warn('named')
        results = cluster.map(talk, ['hello'], name='talk', progress=False)
    """)
    assert kernel.show('_ = list(results)') == ''
    assert 'hello\n' in kernel.shown[first] and 'UserWarning: named' in kernel.shown[first]


def test_a_traceback_shows_the_item_and_the_lines_of_the_cell(kernel):
    kernel.run("""
        def invert(n):
            return 1 / n  # the line of the cell
    """)
    shown = kernel.show('list(cluster.map(invert, [2, 1, 0], progress=False))')
    for text in ('Item 2 of the map', 'invert(0) failed', '1 / n  # the line of the cell', 'ZeroDivisionError'):
        assert text in shown


def test_a_map_with_a_name_survives_a_restart_of_its_kernel(tmp_path):
    define = """
        import dataclasses, os, time, das_node

        @dataclasses.dataclass
        class Fit:
            number: int
            tags: set

        def fit(given):
            while given.number > 0 and not os.path.exists('gate'):
                time.sleep(0.01)
            with open('runs', 'a') as file:
                file.write(str(given.number))
            return Fit(given.number * 10, given.tags)
    """
    start = """
        results = das_node.Cluster().map(fit, [Fit(n, set('abcdef')) for n in range({})], name='fit', max_workers=1)
    """
    with open_kernel(tmp_path) as kernel:
        kernel.run(define)
        kernel.run(start.format(3))
        kernel.wait_for(kernel.start('print("first", next(results).number, flush=True); next(results)'), 'first 0')
        kernel.restart()
        kernel.run('open("gate", "w").close()')
        kernel.run('\n\n' + define)
        kernel.run(start.format(4))
        assert '[0, 10, 20, 30]' in kernel.show('[one.number for one in results if type(one) is Fit]')
    assert sorted((tmp_path / 'runs').read_text()) == list('0123')
