"""A server that answers pushes and look-ups, for tests of the transport that need no broker."""

import json

from relay import Exchange, Relay


def results_of(body):
    items = json.loads(body)["items"]
    return [{"status": "queued", "transaction_id": item["transactionId"]} for item in items]


class StubExchange(Exchange):
    do_DELETE = do_PUT = Exchange.do_GET

    def pass_on(self):
        self.server.requests.append(self.command)
        self.server.on_request(self)

    def forward(self):
        is_push = self.path.endswith("/push")
        content = results_of(self.body) if is_push else {"options": self.server.options}
        return 200, json.dumps(content).encode()


class Stub(Relay):
    """`on_request` is like `on_push`, for all other requests. `requests` has their methods."""

    def __init__(self, tls=None):
        super().__init__(tls)
        self.RequestHandlerClass = StubExchange
        self.options = {"dedupWindowSeconds": 3600, "leaseScope": "message"}
        self.requests = []
        self.on_request = Exchange.pass_on

    def sizes(self):
        return sorted(len(payloads) for payloads, _ in self.pushes)

    def doom_connections(self):
        """Each open connection ends at its next request, as behind a firewall that forgot it."""
        for connection in self.connections:
            connection.doomed = True
