// The published Python client causes no search and no empty claim while it keeps up.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { describe, it } from 'node:test';
import { messageCost, useCountedHosts } from '../../lib/everyday.mjs';
import { checkout } from '../../lib/instance.mjs';
import { pythonWith } from '../../clients/venv.mjs';

const DEFAULTS = `
import asyncio, os
from queen import Queen
async def handle(messages):
    for _ in messages if isinstance(messages, list) else [messages]:
        print("done", flush=True)
async def main():
    await Queen(url=os.environ["QUEEN_URL"]).queue("defaults").group("g").consume(handle)
asyncio.run(main())`;

describe('the cost of a message in Python', { timeout: 600000 }, () => {
    const c = useCountedHosts(1);
    const PROGRAMS = {
        'with the defaults of consume()': ['defaults', '-c', DEFAULTS],
        "in the README's pipeline": ['shop.orders', path.join(checkout, 'docs/examples/orders.py'), 'setup', 'bill'],
    };

    for (const [name, [queue, ...args]] of Object.entries(PROGRAMS)) {
        it(`is a push and an ack ${name}`, async (t) => {
            const child = spawn(await pythonWith('queen-2'), args, { env: { QUEEN_URL: c.queen.instance.url }, stdio: ['ignore', 'pipe', 'inherit'] });
            t.after(() => child.kill('SIGKILL'));
            let done = 0;
            createInterface(child.stdout).on('line', (line) => (done += /(done|billed)$/.test(line)));
            const { statements: { log_renew_lease_v2: renewals = 0, ...statements } } = await messageCost(c, queue, () => done, { partitions: ['a', 'b'], payload: { id: 1, cents: 5 }, others: [child.pid] });
            assert.deepEqual(statements, { pushes: 1, acks: 1 });
            assert.ok(renewals <= 1, `${renewals} renewals`); // the pipeline renews its lease itself
        });
    }
});
