// A relay in front of PostgreSQL that cuts a connection at a chosen moment of a chosen statement.
//
// relay.cut(statement, 'before', n): the next n executions of the prepared statement never reach the server;
// 'during': the connection breaks while the server works on them, which it does not notice; 'after': the
// server has committed them, its answer is lost. Resolves .hits as they happen.
// relay.bytesPerSecond slows down the answers of each connection, and relay.latencyMs delays each of them.
// relay.mostRoundTrips is the number of round trips in the longest transaction so far.
import net from 'node:net';

const READY = Buffer.from([0x5a, 0, 0, 0, 5, 0x49]); // ReadyForQuery, idle: the transaction is over

export async function startPgRelay(socketPath) {
    const relay = new PgRelay(socketPath);
    await new Promise((resolve, reject) => {
        relay.server.once('error', reject);
        relay.server.listen(0, '127.0.0.1', resolve);
    });
    relay.port = relay.server.address().port;
    return relay;
}

class PgRelay {
    constructor(socketPath) {
        this.socketPath = socketPath;
        this.fault = null;
        this.hits = 0;
        this.bytesPerSecond = Infinity;
        this.latencyMs = 0;
        this.mostRoundTrips = 0;
        this.server = net.createServer((client) => this.serve(client));
        this.sockets = new Set();
    }

    cut(statement, when, times = 1) {
        this.fault = { name: Buffer.from(`\0${statement}\0`), when, times };
        this.hits = 0;
    }

    serve(client) {
        const upstream = net.connect(this.socketPath);
        let dying = null; // what the server has answered since the fault struck
        let asked = false, roundTrips = 0;
        const end = () => {
            client.destroy();
            upstream.destroy();
        };
        for (const socket of [client, upstream]) {
            this.sockets.add(socket);
            socket.on('close', () => {
                this.sockets.delete(socket);
                end();
            });
            socket.on('error', end);
        }
        client.on('data', (data) => {
            asked = true;
            if (this.fault && this.fault.times > 0 && data.includes(this.fault.name)) {
                this.fault.times--;
                this.hits++;
                if (this.fault.when === 'before') return end();
                dying = Buffer.alloc(0);
                if (this.fault.when === 'during') return upstream.write(data, () => setTimeout(end, 100));
            }
            upstream.write(data);
        });
        upstream.on('data', (data) => {
            // Blocks the process, because timers are too coarse.
            if (asked && this.latencyMs > 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, this.latencyMs);
            if (asked) this.mostRoundTrips = Math.max(this.mostRoundTrips, ++roundTrips);
            asked = false;
            if (data.subarray(-READY.length).equals(READY)) roundTrips = 0;
            if (dying === null) {
                client.write(data);
                if (this.bytesPerSecond === Infinity) return;
                upstream.pause();
                setTimeout(() => upstream.resume(), 1000 * data.length / this.bytesPerSecond);
                return;
            }
            dying = Buffer.concat([dying, data]);
            if (dying.includes(READY)) end();
        });
    }

    close() {
        for (const socket of this.sockets) socket.destroy();
        return new Promise((resolve) => this.server.close(resolve));
    }
}
