"""Types for the type checker. Workers do not receive this module, so import it only under `if TYPE_CHECKING:`."""

from typing import Any

# A message from or to the executor, or a part of such a message. The TypeScript side declares the fields.
JsonObject = dict[str, Any]
