// A server that answers pushes and look-ups, for tests of the transport that need no broker.
import { once } from 'node:events';
import http from 'node:http';
import { text } from 'node:stream/consumers';

const OPTIONS = { dedupWindowSeconds: 3600, leaseScope: 'message' };

export function resultsOf(items) {
    return items.map((item) => ({ status: 'queued', transaction_id: item.transactionId }));
}

/* `stub.onRequest(exchange)` replaces the answer. The exchange's `answer()` sends the usual one. */
export async function startStub(t) {
    const sockets = new Set();
    const doomed = new Set();
    const stub = {
        requests: [],
        options: { ...OPTIONS },
        onRequest: ({ answer }) => answer(),
        /* The number of jobs in each push, smallest first. */
        sizes: () =>
            stub.requests.flatMap(({ items }) => items?.length ?? []).sort((a, b) => a - b),
        /* Each open connection ends at its next request, as behind a firewall that forgot it. */
        doomConnections: () => sockets.forEach((socket) => doomed.add(socket)),
    };
    stub.server = http.createServer(async (request, response) => {
        const { method, url, headers, socket } = request;
        const { items } = JSON.parse((await text(request)) || '{}');
        if (doomed.has(socket)) return socket.destroy();
        sockets.add(socket);
        stub.requests.push({ method, url, headers, items });
        const content = items ? resultsOf(items) : { options: stub.options };
        const answer = () => response.end(JSON.stringify(content));
        return stub.onRequest({ method, url, response, answer });
    });
    await once(stub.server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => {
        stub.server.close();
        stub.server.closeAllConnections();
    });
    stub.url = `http://127.0.0.1:${stub.server.address().port}`;
    return stub;
}
