"""The WSGI application of test_gunicorn.py. It is imported before gevent patches anything."""

import gevent
from queen_jobs import Jobs

jobs = Jobs()
jobs.add("mail", "at the import")


def application(environ, start_response):
    adds = [gevent.spawn(jobs.add, "mail", number) for number in range(8)]
    ids = [add.get() for add in adds]
    start_response("200 OK", [])
    return [" ".join(ids).encode()]
