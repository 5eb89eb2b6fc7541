# Run by `python3 -I -S -c` after install_modules.py and a line `texts = [[name, text], …]`. Confines its own process
# and then replaces itself with another program. That program cannot remove the restrictions.
# Argument 1, JSON: {"confine": the argument of das_sandbox/confine.py, "limits": {…}, "exec": [file, …]}
import json
import os
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from install_modules import from_text, install

    texts = []

install(texts, from_text)
request = json.loads(sys.argv[1])
from das_sandbox import confine, limits  # noqa: E402

confine.confine(request['confine'])
limits.confine(request['limits'])
limits.become(request['exec'], os.environ)
