// What happens between a keeper's claim and its commit, and when calls change readers at the same time.
import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { useFarHost } from '../../lib/far_host.mjs';
import { signal } from '../../lib/instance.mjs';
import { expireLeases, leaseIsLive } from '../../lib/internals/cursors.mjs';
import { clearAsLarge, gateClaims, leavingPlaces, storedIntakes } from '../../lib/internals/reader_claims.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { random } from '../../lib/random.mjs';
import { duringClaims, keeperOf, suspendKeeper } from '../../lib/reader_faults.mjs';
import { caughtUp, copies, drain, idsByPartition, newQueue, placeOf, pushEvents } from '../../lib/readers.mjs';
import { sized } from '../../lib/soak.mjs';

const settings = { workers: 2, env: { QUEEN_FALLBACK_POLL_MS: '100' } };
const LARGE = 5001; // a queue with so many partitions is cleared, and loses its groups, in the background
const READER = { where: "transactionId != 'old'", dedupWindowSeconds: 0 }; // a dedup window would hide a second copy

describe('reading queues under races', () => {
    const c = useQueen(settings);
    const far = useFarHost(c, { ...settings, workers: 1 });
    const queue = (options) => newQueue(c.queen, options);
    const push = (source, ...events) => pushEvents(c.queen, source, events);
    const received = async (reader, source) => idsByPartition(await copies(c.queen, reader, source));
    const held = async (reader) => idsByPartition(await drain(c.queen, reader));

    async function call(method, target, body) {
        const answer = await c.queen.request(method, `/api/v1/${target}`, { body: JSON.stringify(body) });
        assert.equal(answer.status, 200, answer.text);
    }

    const atPlace = ({ reader, source }, action, body = {}) =>
        call('POST', `consumer-groups/${encodeURIComponent(placeOf(reader))}/queues/${source}/${action}`, body);

    /* The source has so many partitions with an old message. */
    async function newPair(sourceOptions, partitions = 0) {
        const source = await queue(sourceOptions);
        if (partitions > 0) await push(source, ...Array.from({ length: partitions }, (_, n) => ['old', {}, `idle-${n}`]));
        return { source, reader: await queue({ ...READER, from: source }) };
    }

    /* Only the keeper of the first host works, unless a test swaps them. */
    let resumeIdleKeeper, witness;

    before(async () => {
        await gateClaims(c.instance);
        resumeIdleKeeper = await suspendKeeper(far.instance);
        witness = await newPair();
    });

    /* Leaves the work to the other host's keeper while `action` runs. */
    async function withFarKeeper(action) {
        const resume = await suspendKeeper(c.instance);
        resumeIdleKeeper();
        try {
            await action();
        } finally {
            resumeIdleKeeper = await suspendKeeper(far.instance);
            resume();
        }
    }

    /* A keeper has one claim at a time. So once it has copied a new message, it has finished with any earlier claim. */
    async function keeperHasGoneOn() {
        await push(witness.source, [unique()]);
        await caughtUp(c.queen, witness.source, witness.reader);
    }

    /* Runs `action` while the keeper is frozen with a lease on the messages 1 of partition a and 2 of b. */
    async function betweenClaimAndCommit({ source }, action) {
        const resume = await duringClaims(c.instance, {
            supply: () => push(source, ['1', {}, 'a'], ['2', {}, 'b']),
            stop: () => suspendKeeper(c.instance),
        });
        try {
            assert.ok(await leaseIsLive(c.instance, source));
            await action();
        } finally {
            resume();
        }
        await keeperHasGoneOn();
    }

    /* Waits until the removed sources are left. Resolves to the [reader, source] pairs of these readers. */
    async function intakesInLine(readers) {
        await until(async () => await leavingPlaces(c.instance) === 0, 'the readers have left their removed sources');
        const { options, links, places } = await storedIntakes(c.instance);
        assert.deepEqual({ links, places }, { links: options, places: options });
        return options.map((pair) => pair.split(' < ')).filter(([reader]) => readers.includes(reader));
    }

    describe('a keeper that fails', () => {
        it('stores no second copy when it goes on after another host has taken over', async () => {
            const pair = await newPair(), { source, reader } = pair;
            await betweenClaimAndCommit(pair, () => withFarKeeper(async () => {
                await push(source, ['3', {}, 'a']);
                await expireLeases(c.instance, source);
                await caughtUp(c.queen, source, reader);
            }));
            assert.deepEqual(await received(reader, source), { a: ['1', '3'], b: ['2'] });
        });

        it('copies once when it goes on after its lease has expired', async () => {
            const pair = await newPair();
            await betweenClaimAndCommit(pair, () => expireLeases(c.instance, pair.source));
            assert.deepEqual(await received(pair.reader, pair.source), { a: ['1'], b: ['2'] });
        });

        it('copies once when a commit, or the answer to a commit or a claim, is lost', () => withFarKeeper(async () => {
            for (const [statement, when] of [['reader_commit', 'before'], ['reader_commit', 'after'], ['reader_claim', 'after']]) {
                const { source, reader } = await newPair();
                far.relay.cut(statement, when);
                await push(source, ['1', {}, 'a'], ['2', {}, 'b']);
                await until(() => far.relay.hits === 1, `${statement} is cut`);
                await keeperHasGoneOn();
                if (statement === 'reader_claim') await expireLeases(c.instance, source);
                await push(source, ['3', {}, 'a']);
                assert.deepEqual(await received(reader, source), { a: ['1', '3'], b: ['2'] }, `${when} ${statement}`);
            }
        }));

        it('copies everything and makes no dead letter after three kills, although the source has maxDeliveries 1', async () => {
            const pair = await newPair({ maxDeliveries: 1 }), { source, reader } = pair;
            await atPlace(pair, 'pause');
            await push(source, ['1', {}, 'a'], ['2', {}, 'a'], ['3', {}, 'b']);
            await push(source, ['4', {}, 'a']);
            const keeper = await keeperOf(c.instance);
            let supply = () => atPlace(pair, 'resume');
            for (let kills = 0; kills < 3; kills++) {
                await duringClaims(c.instance, { supply, stop: async () => signal([await keeperOf(c.instance)], 'SIGKILL') });
                assert.deepEqual(await held(reader), {});
                supply = () => expireLeases(c.instance, source);
            }
            await supply();
            assert.deepEqual(await received(reader, source), { a: ['1', '2', '4'], b: ['3'] });
            assert.notEqual(await keeperOf(c.instance), keeper);
            assert.deepEqual((await c.queen.dlq({ queue: source })).json.messages, []);
        });
    });

    for (const partitions of sized([0], [0, LARGE])) {
        describe(`between the claim and the commit, in a source with ${partitions} other partitions`, () => {
            let pair, source, reader;

            async function race(action) {
                pair = await newPair({}, partitions);
                ({ source, reader } = pair);
                await betweenClaimAndCommit(pair, action);
            }

            const exists = async (name) => (await c.queen.get(`/api/v1/resources/queues/${name}`)).status !== 404;

            it('a deleted reader does not come back', async () => {
                await race(() => call('DELETE', `resources/queues/${reader}`));
                assert.equal(await exists(reader), false);
            });

            for (const [start, expected] of [['now', { a: ['3'] }], ['all', { a: ['1', '3'], b: ['2'] }]]) {
                it(`a reader that is created again with start=${start} gets nothing of the old claim`, async () => {
                    await race(async () => {
                        await call('DELETE', `resources/queues/${reader}`);
                        await c.queen.configure(reader, { ...READER, from: source, start });
                    });
                    await push(source, ['3', {}, 'a']);
                    assert.deepEqual(await received(reader, source), expected);
                });
            }

            for (const change of [{ from: null }, { where: 'data = 1' }]) {
                it(`the claimed messages arrive once after ${JSON.stringify(change)}, and no later one does`, async () => {
                    await race(async () => {
                        await c.queen.configure(reader, change);
                        await push(source, ['3', {}, 'a']);
                    });
                    await (change.from === null ? intakesInLine([]) : caughtUp(c.queen, source, reader));
                    assert.deepEqual(await held(reader), { a: ['1'], b: ['2'] });
                });
            }

            it('nothing arrives from a deleted source, which does not come back', async () => {
                await race(() => call('DELETE', `resources/queues/${source}?force=true`));
                assert.deepEqual([await held(reader), await exists(source)], [{}, false]);
            });

            it('a seek to the end skips the claimed messages', async () => {
                await race(() => atPlace(pair, 'seek', { toEnd: true }));
                await push(source, ['3', {}, 'a']);
                assert.deepEqual(await received(reader, source), { a: ['3'] });
            });

            it('a seek to the start copies the claimed messages once', async () => {
                await race(() => atPlace(pair, 'seek', { timestamp: '2000-01-01T00:00:00Z' }));
                assert.deepEqual(await received(reader, source), { a: ['1'], b: ['2'] });
            });

            const removals = {
                'an erased partition': [() => call('POST', `queues/${source}/erase`, { partition: 'a' }), { a: ['3'], b: ['2'] }],
                'a cleared partition': [() => call('DELETE', `queues/${source}/clear?partition=a`), { a: ['3'], b: ['2'] }],
                'a cleared source': [() => call('DELETE', `queues/${source}/clear`), { a: ['3'] }],
                'a source that is cleared in the background': [() => clearAsLarge(c.instance, source), { a: ['3'] }],
            };
            for (const [what, [remove, expected]] of Object.entries(removals)) {
                it(`${what} is not copied, but a later push to it is`, async () => {
                    await race(async () => {
                        await remove();
                        await push(source, ['3', {}, 'a']);
                    });
                    assert.deepEqual(await received(reader, source), expected);
                });
            }

            it('a reader that has become full takes the messages when it has room', async () => {
                await race(async () => {
                    await c.queen.configure(reader, { maxSize: 2 });
                    await push(reader, ['x', {}, 'c'], ['y', {}, 'c']);
                });
                const first = await c.queen.pop(reader, { batch: 10, partitions: 10, autoAck: true });
                assert.deepEqual(idsByPartition(first.json.messages), { c: ['x', 'y'] });
                assert.deepEqual(await received(reader, source), { a: ['1'], b: ['2'] });
            });
        });
    }

    describe('calls at the same time', () => {
        let calls = 0;
        const nextHost = () => [c.queen, far.queen, c.queen][calls++ % 3];
        const outcome = (answer) => (answer.status === 200 ? 'done' : `${answer.status} ${answer.json.code ?? answer.text}`);
        const configure = (name, options) => nextHost().post('/api/v1/configure', { queue: name, options }).then(outcome);
        const remove = (name, force) => nextHost().request('DELETE', `/api/v1/resources/queues/${name}${force ? '?force=true' : ''}`).then(outcome);
        const queues = (count) => Promise.all(Array.from({ length: count }, () => queue()));

        function tally(outcomes) {
            const counts = {};
            for (const text of outcomes) counts[text] = (counts[text] ?? 0) + 1;
            return counts;
        }

        it('cannot close a loop', async () => {
            for (let round = 0; round < sized(6, 24); round++) {
                const ring = await queues(2 + round % 3);
                const outcomes = await Promise.all(ring.map((name, n) => configure(name, { from: ring.at(n - 1) })));
                assert.deepEqual(tally(outcomes), { done: ring.length - 1, '400 route_loop': 1 });
                assert.equal((await intakesInLine(ring)).length, ring.length - 1);
            }
        });

        it('give a source 64 of 70 readers, which all get its messages', async () => {
            const source = await queue(), names = Array.from({ length: 70 }, () => unique());
            const outcomes = await Promise.all(names.map((name) => configure(name, { from: source })));
            assert.deepEqual(tally(outcomes), { done: 64, '400 too_many_readers': 6 });
            const readers = names.filter((_, n) => outcomes[n] === 'done');
            assert.deepEqual((await intakesInLine(names)).map(([reader]) => reader), [...readers].sort());
            await push(source, ['1']);
            for (const reader of readers) assert.deepEqual(await received(reader, source), { Default: ['1'] });
        });

        it('cannot make a chain of nine readers', async () => {
            const chain = await queues(10);
            const outcomes = await Promise.all(chain.slice(1).map((name, n) => configure(name, { from: chain[n] })));
            assert.deepEqual(tally(outcomes), { done: 8, '400 route_loop': 1 });
            assert.equal((await intakesInLine(chain)).length, 8);
        });

        it('cannot make a job queue a source', async () => {
            for (let round = 0; round < sized(2, 20); round++) {
                const [source, reader] = await queues(2);
                const outcomes = await Promise.all([configure(reader, { from: source }), configure(source, { profile: 'jobs' })]);
                assert.deepEqual(tally(outcomes), { done: 1, '400 bad_source': 1 });
            }
        });

        it('keep the options and the places in line beside deletions, pushes and copies', async () => {
            const { pick, below } = random(Number(process.env.QUEEN_LEDGER_SEED ?? 1));
            const names = await queues(6);
            const twoSources = () => [...new Set([pick(names), pick(names)])];
            const steps = [
                () => configure(pick(names), { from: pick(names), start: 'all' }),
                () => configure(pick(names), { from: twoSources(), partitionBy: 'data.key' }),
                () => configure(pick(names), { from: twoSources() }),
                () => configure(pick(names), { from: null }),
                () => configure(pick(names), { leaseTime: 10 + below(50) }),
                () => remove(pick(names), false),
                () => remove(pick(names), true),
                () => push(pick(names), [unique(), { key: 'k' }, `p${below(3)}`], [unique()]).then(() => 'done'),
            ];
            const expected = ['done', '400 route_loop', '400 source_not_found', '409 has_readers'];
            for (let round = 0; round < sized(10, 60); round++) {
                const outcomes = await Promise.all(Array.from({ length: 12 }, () => pick(steps)()));
                assert.deepEqual(outcomes.filter((text) => !expected.includes(text)), []);
                await intakesInLine(names);
            }
            for (const [reader, source] of await intakesInLine(names)) await caughtUp(c.queen, source, reader);
        });
    });
});
