// A server in front of the broker, which records pushes and lets a test interfere.
import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import { text } from 'node:stream/consumers';

/* `relay.onPush(exchange)` replaces the passing on of a push. `forward()` resolves to the broker's answer, and `pass()` also sends it. */
export async function startRelay(t, target, tls) {
    const relay = { pushes: [], onPush: ({ pass }) => pass() };
    relay.server = (tls ? https : http).createServer({ ...tls }, async (request, response) => {
        const body = await text(request), { method, headers, socket } = request;
        const forward = async () => {
            const [answer] = await once(http.request(target + request.url, { method, agent: false }).end(body), 'response');
            return { status: answer.statusCode, content: await text(answer) };
        };
        const pass = () => forward().then(({ status, content }) => response.writeHead(status).end(content));
        if (socket.doomed) return socket.destroy();
        if (!request.url.endsWith('/push')) return pass();
        relay.pushes.push({ items: JSON.parse(body).items, headers, socket });
        return relay.onPush({ response, forward, pass });
    });
    await once(relay.server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => {
        relay.server.close();
        relay.server.closeAllConnections();
    });
    relay.url = `http${tls ? 's' : ''}://127.0.0.1:${relay.server.address().port}`;
    return relay;
}
