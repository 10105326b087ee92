// Conditions with or, not, parentheses, contains and arrays.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { pushItem, someMessage } from '../../lib/model/where.mjs';
import { clauseHolds, clauseJson, clauseText, someClause } from '../../lib/model/where_logic.mjs';
import { assertError, unique, useQueen } from '../../lib/queen.mjs';
import { random } from '../../lib/random.mjs';
import { copies, newQueue, pushEvents } from '../../lib/readers.mjs';
import { sized } from '../../lib/soak.mjs';
import { finish } from '../ctl/program.mjs';

const READERS = 24, MESSAGES = 100;

describe('combined conditions', () => {
    const c = useQueen();
    const send = (queue, options) => c.queen.post('/api/v1/configure', { queue, options });
    const received = async (reader, source) => (await copies(c.queen, reader, source)).map((copy) => copy.transactionId).sort();

    for (let seed = 1; seed <= sized(1, 6); seed++) {
        it(`select what the model does, and both forms show the same text, with the seed ${seed}`, async () => {
            const rng = random(seed), source = await newQueue(c.queen);
            const readers = Array.from({ length: READERS }, () => ({ name: unique(), clause: someClause(rng) }));
            for (const { name, clause } of readers) {
                const shown = [];
                for (const where of [`[${clauseJson(rng, clause)}]`, JSON.stringify(clauseText(rng, clause))]) {
                    const answer = await c.queen.post('/api/v1/configure', `{"queue":"${name}","options":{"from":"${source}","where":${where}}}`);
                    assert.equal(answer.status, 200, `${where}: ${answer.text}`);
                    shown.push(answer.json.options.where);
                }
                assert.equal(shown[0], shown[1]);
            }
            const messages = Array.from({ length: MESSAGES }, (_, i) => someMessage(rng, source, `t${i}`));
            assert.equal((await c.queen.post('/api/v1/push', `{"items":[${messages.map(pushItem)}]}`)).status, 201);
            let selective = 0;
            for (const { name, clause } of readers) {
                const expected = messages.filter((message) => clauseHolds(clause, message)).map((message) => message.transactionId);
                assert.deepEqual(await received(name, source), expected.sort(), clauseText(rng, clause));
                selective += expected.length > 0 && expected.length < MESSAGES;
            }
            assert.ok(selective > READERS / 3, `${selective} readers select`);
        });
    }

    it('look into arrays, and treat a missing field as the manual says', async () => {
        const source = await newQueue(c.queen), readers = [];
        for (const [where, expected] of [
            ["data.tags contains 'a'", ['ab']],
            [[['data.tags', 'not contains', 'a']], ['empty', 'missing', 'text']],
            [{ field: 'data.tags', op: 'not exists' }, ['missing']],
            [[['data.tags', '=', ['a', 'b']]], ['ab']],
            ['data.tags != []', ['ab', 'text']],
            ['not data.tags = []', ['ab', 'missing', 'text']],
            ["data.tags in ([], 'a')", ['empty', 'text']],
            [[['data.tags', 'in', []]], []],
        ]) readers.push([await newQueue(c.queen, { from: [{ queue: source, where }] }), expected]);
        await pushEvents(c.queen, source, [['ab', { tags: ['a', 'b'] }], ['empty', { tags: [] }], ['text', { tags: 'a' }], ['missing', {}]]);
        for (const [reader, expected] of readers) assert.deepEqual(await received(reader, source), expected);
    });

    it('pass through a queue file, an export and queenctl', async () => {
        const source = await newQueue(c.queen), reader = unique();
        const where = { or: [['data.a', '=', [1]], { not: ['data.b', 'exists'] }] }, shown = 'data.a = [1] or data.b not exists';
        assert.equal((await c.queen.post('/api/v1/apply', { queues: { [reader]: { options: { from: source, where } } } })).status, 200);
        const file = (await c.queen.get(`/api/v1/export?queue=${reader}`)).json;
        assert.equal(file.queues[reader].options.where, shown);
        assert.deepEqual((await c.queen.post('/api/v1/apply', file)).json.changes, []);
        for (const typed of [JSON.stringify(where), '(data.a=[1] OR NOT data.b exists)']) {
            await c.queen.configure(reader, { where: null });
            await finish(c, ['configure', reader, `where=${typed}`]);
            assert.equal((await c.queen.configure(reader)).options.where, shown);
        }
    });

    it('get 400 for too deep a nesting', async () => {
        const from = await newQueue(c.queen), condition = ['data', 'exists'];
        const negated = (times) => (times === 0 ? condition : { not: negated(times - 1) });
        for (const where of ['('.repeat(100000), 'not '.repeat(100000), `data = ${'['.repeat(100000)}`, negated(33), [negated(400)]]) {
            const answer = await send(unique(), { from, where });
            assertError(answer, 400, /^where: .*the limit is 32 levels of nesting$/);
            assert.equal(answer.json.code, 'bad_where');
        }
    });

    it('are checked for a doubtful part at any depth, and warned of nothing else', async () => {
        const from = await newQueue(c.queen);
        const warning = async (where) => (await send(unique(), { from, where })).headers['queen-warning'];
        assert.match((await send(unique(), { from, where: 'data = 1 or not (data = 2 and data.n::int > 5)' })).json.error, /write data.'n::int'$/);
        assert.match(await warning({ not: { or: [['data', '=', 1], ['headers.n', '>', '5']] } }), /headers.n is text, so > compares bytes/);
        assert.match(await warning("data.tags not contains ['a', 'b']"), /one element that equals the whole array/);
        assert.equal(await warning("headers.a in () or headers.b not exists or queue not in ('1') or data = [1] or data contains 1"), undefined);
    });
});
