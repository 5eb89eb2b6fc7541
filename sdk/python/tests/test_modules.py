import os
from pathlib import Path

import pytest
from helpers import TIMEOUT

from das_node import Cluster


def test_modules_of_the_project_are_sent_also_after_a_change(run_python, tmp_path):
    (tmp_path / 'outer.py').write_text('def get():\n    from package import inner\n    return inner.VALUE')
    (tmp_path / 'package').mkdir()
    (tmp_path / 'package/inner.py').write_text('VALUE = 1')
    (tmp_path / 'late.py').write_text('VALUE = 3')
    (tmp_path / 'unused.py').write_text('')
    assert run_python("""
        import importlib.util, pathlib, das_node, outer

        def import_late():
            import late
            return late.VALUE, importlib.util.find_spec('unused')

        cluster = das_node.Cluster(sandbox=True)
        print(cluster.submit(outer.get).result())
        pathlib.Path('package/inner.py').write_text('VALUE = 22')
        print(cluster.submit(outer.get).result())
        print(cluster.submit(import_late).result())
    """) == ['1', '22', '(3, None)']


def test_a_missing_module_names_the_remedies(cluster):
    with Cluster(sandbox=True, modules=()) as bare:
        error = bare.submit(__import__, 'helpers').exception(TIMEOUT)
    assert isinstance(error, ModuleNotFoundError) and error.name == 'helpers'
    assert all(word in str(error) for word in ("'helpers'", 'python', 'modules=', 'venv=', 'sandbox=False'))


def test_another_version_of_a_package_in_a_sandbox_is_an_error(run_python):
    assert run_python("""
        import das_node, cloudpickle
        cluster = das_node.Cluster(sandbox=True)
        get_version = lambda: __import__('cloudpickle').__version__
        print(cluster.submit(get_version).result() == cloudpickle.__version__)
        vars(cloudpickle).update(__version__='0.1')  # An assignment would reach the workers.
        error = das_node.Cluster(sandbox=True).submit(get_version).exception()
        print(type(error).__name__, str(error).partition(',')[0])
    """) == ['True', 'VersionMismatch cloudpickle is 0.1 here']


def test_an_included_file_is_in_the_working_directory_of_a_sandbox(cluster, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / 'data').mkdir()
    (tmp_path / 'data/a.txt').write_text('text')
    (tmp_path / 'job.py').write_text('def map(item): return open(item).read()')
    with Cluster(sandbox=True, include=['data/a.txt']) as own:
        assert own.submit(lambda: Path('data/a.txt').read_text()).result(TIMEOUT) == 'text'
        assert list(own.run('job.py', items=['data/a.txt']).results()) == ['text']


def test_links_out_of_the_project_and_special_files_are_not_sent(run_python, tmp_path):
    package = tmp_path / 'package'
    package.mkdir()
    (package / '__init__.py').write_text('')
    for name, target in {'inside.py': '__init__.py', 'outside.py': __file__, 'broken.py': 'missing'}.items():
        (package / name).symlink_to(target)
    os.mkfifo(package / 'pipe.py')
    assert run_python("""
        import package
        from das_node._client.jobs.sandbox import Sandbox
        print(*(name for name in Sandbox(None, {}, [], 'auto').get_bundle([]).files if name.startswith('package')))
    """) == ['package/__init__.py package/inside.py']


def test_run_sends_no_file_that_the_command_would_not_send(cluster, tmp_path):
    (tmp_path / 'key').symlink_to(__file__)
    with pytest.raises(ValueError, match='key points outside'):
        cluster.run(tmp_path, sandbox=True)
    (tmp_path / '.dasignore').write_text('key')
    with pytest.raises(ValueError, match='dasignore'):
        cluster.run(tmp_path, sandbox=True)


def test_the_cluster_knows_a_bundle_by_the_digest_of_the_client(cluster):
    job = cluster.submit(lambda: __import__('das').job).result(TIMEOUT)
    assert cluster._connection.call('GET', f'/v1/jobs/{job}')['code']['digest'] == cluster._mode.get_bundle([]).digest


@pytest.mark.parametrize('sandbox', [False, True])
def test_calls_see_the_context_variables_of_a_loop(run_python, tmp_path, sandbox):
    (tmp_path / 'tenants.py').write_text('import contextvars\ntenant = contextvars.ContextVar("t", default="public")')
    lines = run_python(f"""
        import das_node, tenants

        def read(_):
            return tenants.tenant.get()

        with das_node.Cluster(sandbox={sandbox}) as cluster:
            for name in (None, 'acme', 'other'):
                if name:
                    tenants.tenant.set(name)
                batched = cluster.map(lambda rows: map(read, rows), [1], batch_size=2)
                print(read(1), cluster.submit(read, 1).result(), *cluster.map(read, [1]), *batched)
    """)
    assert lines == [' '.join([name] * 4) for name in ('public', 'acme', 'other')]
