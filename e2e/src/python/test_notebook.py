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


def test_a_traceback_shows_the_item_and_the_lines_of_the_cell(kernel):
    kernel.run("""
        def invert(n):
            return 1 / n  # the line of the cell
    """)
    shown = kernel.show('list(cluster.map(invert, [2, 1, 0], progress=False))')
    for text in ('Item 2 of the map', 'invert(0) failed', '1 / n  # the line of the cell', 'ZeroDivisionError'):
        assert text in shown
