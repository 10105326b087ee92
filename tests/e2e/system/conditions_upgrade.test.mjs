// The conditions of readers beside a host of 1.1.0, which lacks or, not, parentheses, contains, arrays and the empty list.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { Queen, unique } from '../../lib/queen.mjs';
import { random } from '../../lib/random.mjs';
import { suspendKeeper } from '../../lib/reader_faults.mjs';
import { caughtUp, copies, drain, newQueue, pushEvents } from '../../lib/readers.mjs';
import { importRelease, RUNNING_RELEASES, skipUnlessBuilt } from '../../lib/release.mjs';
import { sized } from '../../lib/soak.mjs';

const RELEASE = 'ab1ad7e3';
const skip = RUNNING_RELEASES.includes(RELEASE)
    ? skipUnlessBuilt(RELEASE, 'the test of conditions during an upgrade')
    : 'its hosts no longer run on this schema';

const EVENTS = [['one', { n: 1, tags: ['a'] }], ['two', { n: 2, tags: [] }], ['none', {}]];
const NEW_FORMS = [
    ['data.n = 1 or data.n = 2', ['one', 'two']],
    ['not (data.n = 1)', ['two', 'none']],
    ['data.n not exists', ['none']],
    ["data.tags contains 'a'", ['one']],
    ['data.tags = []', ['two']],
    ['data.n in ()', []],
];
/* The new words and brackets, where they have no meaning. */
const OLD_FORM = "data.n = 1 and data != 'it''s \\\\'' or not [] ()' and transactionId in ('one', ' contains ')";
const WORDS = ['not', 'or', 'contains', 'NOT', 'and', 'exists', 'a or b', "' not (", '[]'];

describe('conditions and a host of 1.1.0', { skip }, () => {
    let current, old;
    const ids = (messages) => messages.map((message) => message.transactionId);
    const send = (host, queue, options) => host.post('/api/v1/configure', { queue, options });
    const page = async (host, queue) => (await host.get(`/api/v1/resources/queues/${queue}`)).json;

    before(async () => {
        const release = await importRelease(RELEASE);
        const env = { QUEEN_FALLBACK_POLL_MS: '100', QUEEN_ACK_REGISTRY_MB: '8' };
        current = new Queen(await startInstance({ workers: 1, env }));
        const QUEEN_DATABASE_URL = `host=${current.instance.runDir}/postgres user=queen dbname=queen`;
        old = new Queen(await release.startInstance({ workers: 1, env: { ...env, QUEEN_BUILD_DIR: '', QUEEN_DATABASE_URL } }));
    }, { timeout: 600000 });

    after(async () => {
        for (const host of [old, current]) {
            host?.close();
            await host?.instance.stop();
        }
    });

    it('its keeper leaves the new forms untouched, and serves the other sources', async (t) => {
        const source = await newQueue(old), other = await newQueue(old), readers = [];
        for (const [where, expected] of NEW_FORMS) readers.push([await newQueue(current, { from: source, where }), expected]);
        const mixed = await newQueue(current, { from: [source, { queue: other, where: OLD_FORM }], where: NEW_FORMS[1][0] });
        const last = await newQueue(current, { from: source, where: OLD_FORM });
        const resume = await suspendKeeper(current.instance);
        t.after(resume);
        for (const queue of [source, other]) await pushEvents(old, queue, EVENTS);
        assert.deepEqual(ids(await copies(old, mixed, other)), ['one']);
        // A round takes the readers in the order of their creation, so the keeper has tried all others.
        assert.deepEqual(ids(await copies(old, last, source)), ['one']);
        for (const reader of [...readers.map(([name]) => name), mixed]) {
            const [{ lag, obstacle }] = (await page(old, reader)).route.from;
            assert.deepEqual([lag, obstacle, await drain(old, reader)], [EVENTS.length, null, []]);
        }
        resume();
        for (const [reader, expected] of [...readers, [mixed, NEW_FORMS[1][1]]]) assert.deepEqual(ids(await copies(old, reader, source)), expected);
    });

    it('it shows, exports and keeps them, and refuses to set them', async () => {
        const source = await newQueue(old);
        for (const [where] of NEW_FORMS) {
            const reader = await newQueue(current, { from: source, where });
            for (const more of [{}, { mode: 'replace' }]) assert.equal((await old.configure(reader, { from: source, leaseTime: 7 }, more)).options.where, where);
            const file = (await old.get(`/api/v1/export?queue=${reader}`)).json;
            assert.equal(file.queues[reader].options.where, where);
            for (const answer of [await old.post('/api/v1/apply', file), await send(old, reader, { where })]) assert.equal(answer.json.code, 'bad_where');
            assert.equal((await page(old, reader)).route.from[0].where, where);
        }
        const condition = ['data.n', '=', 1];
        for (const where of [{ or: [condition] }, [{ or: [condition] }], [{ and: [condition] }], [{ not: condition }], [['data.n', 'not exists']]]) {
            assert.equal((await send(old, unique(), { from: source, where })).json.code, 'bad_where');
        }
    });

    it('random conditions whose fields are named like the new words keep their meaning', async (t) => {
        const rng = random(1), source = await newQueue(old), pairs = [];
        const quoted = (word) => `'${word.replaceAll("'", "''")}'`;
        const OPERANDS = { exists: () => '', in: (word) => `(${quoted(word)})`, '=': quoted, '!=': quoted, '!prefix': quoted };
        while (pairs.length < sized(8, 32)) {
            const list = Array.from({ length: 1 + rng.below(2) }, () => [rng.pick(WORDS), rng.pick(Object.keys(OPERANDS)), rng.pick(WORDS)]);
            const where = rng.chance(0.5)
                ? list.map(([step, op, word]) => `data.${/^\w+$/.test(step) ? step : quoted(step)} ${op} ${OPERANDS[op](word)}`).join(' and ')
                : list.map(([step, op, word]) => [`data.${step}`, op, { exists: true, in: [word] }[op] ?? word]);
            const pair = [await newQueue(old, { from: source, where }), await newQueue(current, { from: source, where })];
            assert.equal((await page(current, pair[0])).options.where, (await page(current, pair[1])).options.where);
            pairs.push(pair);
        }
        const events = Array.from({ length: 50 }, (_, i) => [`${i}`, Object.fromEntries(WORDS.filter(() => rng.chance(0.7)).map((key) => [key, rng.pick(WORDS)]))]);
        const results = [];
        for (const [side, idle] of [current, old].entries()) {
            const resume = await suspendKeeper(idle.instance);
            t.after(resume);
            await pushEvents(old, source, events.map(([id, data]) => [id, data, `${side}`]));
            for (const reader of pairs.flat()) await caughtUp(old, source, reader);
            resume();
            const own = async (reader) => ids((await drain(old, reader)).filter(({ partition }) => partition === `${side}`));
            results.push(await Promise.all(pairs.map((pair) => own(pair[side]))));
        }
        assert.deepEqual(results[1], results[0]);
        assert.ok(results[0].flat().length > pairs.length);
    });
});
