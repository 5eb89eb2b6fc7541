"""Makes the calls of the file service that Node.js lacks (ADR 28). It decides nothing: the service has checked each path.
Each line of the input is a request, and each line of the output is a reply. `src/service/helper.ts` declares them.
The process ends with its input. So it completes a replay even if the service is killed, and then releases its lock."""

import os
import sys

# In isolated mode, the module search path does not include the folder of this file.
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from das_replay.requests import serve

serve()
