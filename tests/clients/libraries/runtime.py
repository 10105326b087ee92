"""A task module's first import. It sets up what the variable RUNTIME names, as an application would."""

import os

if os.environ.get("RUNTIME") == "gevent":
    from gevent import get_hub, monkey

    monkey.patch_all()
    # gevent listens for SIGCHLD only after its first fork, so waitpid would miss a fork that ends at once.
    os.register_at_fork(before=lambda: get_hub().loop.install_sigchld())
elif os.environ.get("RUNTIME") == "uvloop":
    import asyncio

    import uvloop

    asyncio.set_event_loop_policy(uvloop.EventLoopPolicy())
