# Checks the version of an interpreter that a user chose. This runs before all other code, because an old interpreter
# possibly cannot parse that code.
import sys

if sys.version_info < (3, 9):  # noqa: UP036
    sys.exit('it is Python %d.%d.%d, and 3.9 or newer is needed' % tuple(sys.version_info[:3]))
