# Precedes every program that uses modules of `das_sandbox` and `das_worker`. The program receives these modules as
# text, because the user account of the worker may have no access to their folder.
import sys

# `-c` adds the working folder to the search path as its first entry. Scripts can write there, so no module may be
# loaded from it.
sys.path[:] = [path for path in sys.path if path]
import types  # noqa: E402

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable


def install(modules: list[tuple[str, str]], code_of: 'Callable[[str, str], types.CodeType]') -> None:
    """Creates modules from pairs of a full name and a text. A module must come after the modules that it imports.
    `code_of` turns a text into code."""
    for name, text in modules:
        module = types.ModuleType(name)
        module.__package__, _, short = name.rpartition('.')
        package = sys.modules.get(module.__package__)
        if package is None:
            package = sys.modules[module.__package__] = types.ModuleType(module.__package__)
            package.__path__ = []
        sys.modules[name] = module
        setattr(package, short, module)
        exec(code_of(name, text), module.__dict__)


def from_text(name: str, text: str) -> types.CodeType:
    return compile(text, '<das>/' + name.replace('.', '/') + '.py', 'exec')


def compiled(name: str, text: str) -> types.CodeType:
    import binascii
    import marshal

    return marshal.loads(binascii.a2b_base64(text))
