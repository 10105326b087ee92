// The field `strict` of a flow, and a field `flow` that means something else to its sender.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { jobQueue } from '../../lib/jobs.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';
import { finish } from '../ctl/program.mjs';

const c = useQueen({ workers: 1 });
const ROUTES = [
    (item) => c.queen.post('/api/v1/push', { items: [item] }),
    (item) => c.queen.post('/api/v1/transaction', { operations: [{ type: 'push', items: [item] }] }),
    (item) => c.queen.post('/api/v1/transaction', { operations: [{ type: 'push', ...item }] }),
];
const resultOf = ({ json }) => (json.results ?? json)[0];

it('strict is served, with a warning unless it is true', async () => {
    const queue = await jobQueue(c.queen, []), key = unique();
    for (const strict of [true, false]) {
        const flow = { key, concurrency: 1, strict };
        for (const send of ROUTES) {
            const answer = await send({ queue, payload: 1, flow });
            assert.equal(resultOf(answer).flow.key, key);
            assert.equal(/flow.strict was ignored/.test(answer.headers['queen-warning']), !strict);
        }
        await c.instance.psql(`select queen.push_flow('${queue}', '1', '${JSON.stringify(flow)}')`);
    }
});

it('a flow that is no object is refused', async () => {
    const queue = unique();
    for (const flow of ['checkout', '', 7, false, ['a'], []]) {
        for (const send of ROUTES) assert.match((await send({ queue, payload: 1, flow })).json.error, /flow must be an object/);
    }
    await c.queen.nothing(queue);
});

it('queenctl push takes --strict, and passes on a flow that is no object', async () => {
    const queue = await jobQueue(c.queen, []), input = '{"payload":1,"flow":"checkout"}';
    await finish(c, ['push', queue, '--flow', unique(), '--after', 'ended', '--strict', '--id-prefix', 'j'], { input: '1' });
    assert.match((await finish(c, ['jobs', 'show', queue, 'j1'])).out, /after ended$/m);
    assert.match((await finish(c, ['push', queue, '--items'], { input, code: 1 })).err, /flow must be an object/);
    assert.match((await finish(c, ['push', queue, '--items', '--flow', 'k'], { input, code: 1 })).err, /flow must be an object/);
});
