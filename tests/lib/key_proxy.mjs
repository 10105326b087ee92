// A proxy that keeps one server session for each connection, but gives its clients cancel keys of its own.
import { once } from 'node:events';
import net from 'node:net';

const BACKEND_KEY_DATA = 'K'.charCodeAt(0), HEADER_BYTES = 5, FIRST_KEY = 1 << 30; // above every process id

/** Its clients must use sslmode=disable. It forwards no cancel. @param {{port: number}} server */
export async function startKeyProxy(server) {
    const sockets = new Set();
    let nextKey = FIRST_KEY;
    const proxy = net.createServer({ noDelay: true }, (client) => {
        const upstream = net.connect({ port: server.port, host: '127.0.0.1', noDelay: true });
        for (const [socket, other] of [[client, upstream], [upstream, client]]) {
            sockets.add(socket);
            socket.on('error', () => other.destroy()).on('close', () => other.end());
        }
        client.pipe(upstream);
        let unread = Buffer.alloc(0);
        upstream.on('data', function logIn(data) {
            unread = Buffer.concat([unread, data]);
            while (unread.length >= HEADER_BYTES && unread.length > unread.readInt32BE(1)) {
                if (unread[0] === BACKEND_KEY_DATA) {
                    unread.writeInt32BE(nextKey++, HEADER_BYTES);
                    client.write(unread);
                    upstream.off('data', logIn).pipe(client);
                    return;
                }
                const length = 1 + unread.readInt32BE(1);
                client.write(unread.subarray(0, length));
                unread = unread.subarray(length);
            }
        });
    });
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    return {
        port: proxy.address().port,
        async remove() {
            for (const socket of sockets) socket.destroy();
            await once(proxy.close(), 'close');
        },
    };
}
