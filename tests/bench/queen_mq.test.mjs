// The comparison with Queen MQ. Our own broker stands at its address.
import assert from 'node:assert/strict';
import http from 'node:http';
import { once } from 'node:events';
import { it } from 'node:test';
import { useQueen } from '../lib/queen.mjs';
import { API_LOADS, withFilling } from './loads.mjs';
import { checkAddresses, compare, COMPARED_LOADS, Server } from './queen_mq.mjs';

const ours = useQueen(), theirs = useQueen({ workers: 1 });
const SMALL = { connections: 2, warmup: 0, seconds: 60 };

/* Each push ends after two requests, and each consumer with the last of their messages. */
const smallLoads = (names) => withFilling((name) => names.includes(name), API_LOADS)
    .map(({ name, options }) => ({ name, options: { ...options, ...SMALL, expect: 2 * (options.messages ?? 1) } }));

it("gives each load a rate on both brokers, and leaves only the other's own queues", async () => {
    await theirs.queen.push('orders', ['a']);
    const [first, second] = [ours, theirs].map(({ instance }) => new Server('Queen', instance.port));
    const rates = await Array.fromAsync(compare(first, second, { loads: smallLoads(COMPARED_LOADS), runs: 1, seconds: SMALL.seconds }));
    await first.removeQueues();
    assert.deepEqual(rates.filter((run) => run.ours > 0 && run.theirs > 0).map(({ load }) => load).sort(), COMPARED_LOADS.toSorted());
    assert.deepEqual((await theirs.queen.get('/api/v1/resources/queues')).json.queues.map(({ name }) => name), ['orders']);
    assert.equal(await second.version(), (await theirs.queen.get('/health')).json.version);
});

it('rejects a broker that has lost a push, and still deletes its queue', async (t) => {
    const deleted = [];
    const lossy = http.createServer(async (request, response) => {
        const { items } = JSON.parse(Buffer.concat(await Array.fromAsync(request)).toString() || '{}');
        if (request.method === 'DELETE') deleted.push(request.url);
        response.writeHead(items ? 201 : 200).end(JSON.stringify(items?.map(() => ({ status: 'queued' })) ?? { pending: 199 }));
    });
    await once(lossy.listen(0, '127.0.0.1'), 'listening');
    t.after(() => lossy.close());
    const first = new Server('Queen', ours.instance.port), second = new Server('Queen MQ', lossy.address().port);
    t.after(() => first.removeQueues());
    await assert.rejects(Array.fromAsync(compare(first, second, { loads: smallLoads(['push 100']), runs: 1, seconds: SMALL.seconds })),
        /Queen MQ has 199 open messages in \w+-0, and should have 200 to 200/);
    assert.match(deleted.join(), /^\/api\/v1\/resources\/queues\/\w+batch-0$/);
});

it('takes only two different ports of 127.0.0.1', () => {
    const withSlow = (address) => () => checkAddresses({ QUEEN_BENCH_QUEEN_MQ: 'http://127.0.0.1:6633', QUEEN_BENCH_QUEEN_MQ_SLOW: address });
    assert.doesNotThrow(withSlow('127.0.0.1:6634'));
    assert.throws(withSlow('http://127.0.0.1:6633/'), /must name different servers/);
    for (const address of [undefined, '6634', 'http://queen.invalid:6634', 'https://127.0.0.1:6634', 'http://127.0.0.1:70000']) {
        assert.throws(withSlow(address), /QUEEN_BENCH_QUEEN_MQ_SLOW must be the address/, address);
    }
});
