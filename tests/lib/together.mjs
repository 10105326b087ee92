// Makes a worker read several requests in one round of its loop, so that it must decide which of them share a statement.
// It speaks FastCGI to the instance's socket, because a client of nginx cannot tell when its request has been passed on.
import assert from 'node:assert/strict';
import { on } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import { signal } from './instance.mjs';
import { until } from './wait.mjs';

const [BEGIN, END, PARAMS, STDIN, STDOUT] = [1, 3, 4, 5, 6];
const KEPT_RESPONDER = [0, 1, 1, 0, 0, 0, 0, 0];

function record(type, content) {
    const bytes = Buffer.from(content);
    return Buffer.concat([Buffer.from([1, type, 0, 1, bytes.length >> 8, bytes.length & 255, 0, 0]), bytes]);
}

/* Each parameter must be ASCII and shorter than 128 bytes. */
function write(socket, { target, tenant = '', body }) {
    const text = JSON.stringify(body) ?? '';
    const parameters = Object.entries({
        REQUEST_METHOD: body ? 'POST' : 'GET', REQUEST_URI: target, CONTENT_LENGTH: `${Buffer.byteLength(text)}`, HTTP_X_QUEEN_TENANT: tenant,
    }).map(([name, value]) => String.fromCharCode(name.length, value.length) + name + value).join('');
    const stream = (type, content) => [...(content ? [record(type, content)] : []), record(type, '')];
    const records = [record(BEGIN, KEPT_RESPONDER), ...stream(PARAMS, parameters), ...stream(STDIN, text)];
    return new Promise((resolve) => { socket.write(Buffer.concat(records), resolve); });
}

async function read(socket) {
    const output = [];
    let unread = Buffer.alloc(0);
    for await (const [part] of on(socket, 'data', { signal: AbortSignal.timeout(60000) })) {
        unread = Buffer.concat([unread, part]);
        while (unread.length >= 8) {
            const [type, end, padding] = [unread[1], 8 + unread.readUInt16BE(4), unread[6]];
            if (unread.length < end + padding) break;
            if (type === END) return JSON.parse(Buffer.concat(output).toString().split('\r\n\r\n')[1] || 'null');
            if (type === STDOUT) output.push(unread.subarray(8, end));
            unread = unread.subarray(end + padding);
        }
    }
}

/* requests: [{ target, tenant, body }]. Resolves to the parsed bodies of the answers. */
export async function sendTogether(instance, requests) {
    const workers = instance.pids().worker;
    assert.equal(workers.length, 1);
    const sockets = requests.map(() => net.connect(path.join(instance.runDir, 'worker.sock')));
    try {
        // Another thread reads the first request of a connection.
        await Promise.all(sockets.flatMap((socket) => [read(socket), write(socket, { target: '/health' })]));
        signal(workers, 'SIGSTOP');
        try {
            await until(() => /^State:\s+T/m.test(fs.readFileSync(`/proc/${workers[0]}/status`, 'utf8')), 'the worker stops');
            for (const [i, socket] of sockets.entries()) await write(socket, requests[i]);
        } finally {
            signal(workers, 'SIGCONT');
        }
        return await Promise.all(sockets.map(read));
    } finally {
        for (const socket of sockets) socket.destroy();
    }
}
