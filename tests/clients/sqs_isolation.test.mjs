// The guard of the SQS clients, tried with a program that opens no connection.
import assert from 'node:assert/strict';
import os from 'node:os';
import { it } from 'node:test';
import { checkout, run } from '../lib/instance.mjs';
import { Clients } from './sqs/isolation.mjs';

const interfaces = Object.keys(os.networkInterfaces());

it('starts no client outside the namespace', { skip: interfaces.length < 2 && 'this machine has only loopback' }, async (t) => {
    const clients = await Clients.at('http://127.0.0.1:1');
    t.after(() => clients.remove());
    assert.throws(() => clients.start(['true']), /only loopback/);
});

it('the namespace has only loopback, and keeps the user', async () => {
    const inside = await run(`${checkout}/tests/clients/sqs/isolated.sh`, [process.execPath, '-p', 'JSON.stringify([Object.keys(os.networkInterfaces()), process.getuid()])']);
    assert.deepEqual(JSON.parse(inside), [['lo'], process.getuid()]);
});
