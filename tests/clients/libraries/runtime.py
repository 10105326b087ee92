"""A task module's first import. It sets up what the variable RUNTIME names, as an application would."""

import os

if os.environ.get("RUNTIME") == "gevent":
    from gevent import monkey

    monkey.patch_all()
elif os.environ.get("RUNTIME") == "uvloop":
    import asyncio

    import uvloop

    asyncio.set_event_loop_policy(uvloop.EventLoopPolicy())
