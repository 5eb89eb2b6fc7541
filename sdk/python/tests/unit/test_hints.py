import errno

from das_node._worker import hints


def test_a_refused_socket_has_a_hint_only_in_a_sandbox(monkeypatch):
    error = OSError(errno.EAFNOSUPPORT, 'Address family not supported by protocol')
    assert hints.explain(error, str(error)) == ''
    monkeypatch.setattr(hints, 'IS_SANDBOX', True)
    assert 'install bubblewrap' in hints.explain(error, str(error))
