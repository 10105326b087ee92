"""The names that older versions of Python get from typing_extensions.

Before Python 3.12, pydantic, and so FastAPI, refuses the standard library's TypedDict.
"""

import sys
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from typing_extensions import NotRequired, TypedDict, Unpack
elif sys.version_info >= (3, 12):
    from typing import NotRequired, TypedDict, Unpack
else:
    try:
        from typing_extensions import NotRequired, TypedDict, Unpack
    except ImportError:
        # A checkout runs with only httpx. On Python 3.10, httpx brings typing_extensions along.
        from typing import NotRequired, TypedDict, Unpack

__all__ = ["NotRequired", "TypedDict", "Unpack"]
