"""Adds under gunicorn -k gevent --preload. No broker runs."""

import os
import signal
import socket
import ssl
import subprocess
import tempfile
import unittest

import httpx
from case import PATIENCE_SECONDS
from command import Command
from stub_broker import Stub

MAKE_CERTIFICATE = (
    "openssl req -x509 -newkey ed25519 -nodes -subj /CN=test "
    "-addext subjectAltName=IP:127.0.0.1 -keyout key -out cert"
)
GUNICORN = "-m gunicorn -k gevent --preload --no-control-socket gevent_app"


class Gunicorn(unittest.TestCase):
    def test_concurrent_adds_share_requests_over_tls(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        subprocess.run(MAKE_CERTIFICATE.split(), cwd=folder, check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(f"{folder}/cert", f"{folder}/key")
        stub = Stub(tls)

        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        server = Command(
            self.addCleanup,
            f"{folder}/log",
            *GUNICORN.split(),
            f"--bind=fd://{listener.fileno()}",
            pass_fds=[listener.fileno()],
            env={**os.environ, "QUEEN_URL": stub.url, "SSL_CERT_FILE": f"{folder}/cert"},
        )
        self.addCleanup(os.killpg, server.process.pid, signal.SIGKILL)

        _, port = listener.getsockname()
        for _ in range(2):  # The second request reuses the thread of the first batch.
            answer = httpx.get(
                f"http://127.0.0.1:{port}", timeout=PATIENCE_SECONDS, trust_env=False
            )
            self.assertEqual(answer.status_code, 200, server.output())
        self.assertEqual(sum(stub.sizes()), 17)
        self.assertGreater(max(stub.sizes()), 1)
