// An HTTP relay to the broker, through which a test injects faults.
import { once } from 'node:events';
import http from 'node:http';

export const answer = (status, body, headers) => (response) => response.writeHead(status, headers).end(JSON.stringify(body));
export const hangUp = (response) => response.destroy();
export const routeOf = (request) => request.url.split('/')[3];

/* The broker carries out the request, but the client never learns of it. */
export const loseAnswer = (response, forward) => forward((reply) => reply.resume().on('end', () => response.destroy()));

/* intercept(request, response, forward) gives true if it has dealt with the request. While it is pending, the request is held.
 * forward(onReply) sends the request to the broker. */
export async function startRelay(t, url, intercept) {
    const server = http.createServer(async (request, response) => {
        const forward = (onReply) => {
            const forwarded = http.request(url + request.url, { method: request.method, headers: request.headers, agent: false }, onReply);
            request.pipe(forwarded.on('error', () => response.destroy()));
        };
        if (await intercept(request, response, forward)) return;
        forward((reply) => reply.pipe(response.writeHead(reply.statusCode, reply.headers)));
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => {
        server.close();
        server.closeAllConnections();
    });
    return `http://127.0.0.1:${server.address().port}`;
}
