"""The health probe of the command `work`."""

import socket
import threading
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer


def start_probe(address: tuple[str, int], is_healthy: Callable[[], bool]) -> None:
    """Answers any path with 200 or 503, until the process ends."""

    class Request(BaseHTTPRequestHandler):
        timeout = 5

        def do_GET(self) -> None:
            self.send_response(200 if is_healthy() else 503)
            self.send_header("Content-Length", "0")
            self.end_headers()

        do_HEAD = do_GET

        def log_message(self, format: str, *args: object) -> None:
            """Probes would fill the log."""

    class Server(ThreadingTCPServer):
        address_family = socket.AF_INET6 if ":" in address[0] else socket.AF_INET
        allow_reuse_address = True
        daemon_threads = True

    server = Server(address, Request)
    threading.Thread(target=server.serve_forever, name="queen_jobs probe", daemon=True).start()
