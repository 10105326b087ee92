// What the Node client makes of unusual answers, and of passing time. No broker runs.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Jobs } from '../../app/clients/node/index.mjs';
import { refusal, scriptedClient } from './scripted_client.mjs';

const MINUTE_MS = 60_000;

describe('an add', () => {
    it('throws if the job was not stored', async (t) => {
        const { jobs, answers } = scriptedClient(t);
        answers.push = () => [{ status: 'failed', error: 'disk full' }];
        await assert.rejects(jobs.add('mail', 1), /did not store the job: disk full/);
    });

    for (const [problem, answer] of [
        ['is not a job queue', () => ({ options: { leaseScope: 'partition' } })],
        ['does not exist', () => refusal(404)],
    ]) {
        it(`warns once a minute that the queue ${problem}`, async (t) => {
            const { jobs, answers, warnings, clock } = scriptedClient(t);
            answers.resources = answer;
            const counts = [];
            for (const ms of [0, MINUTE_MS - 1, MINUTE_MS]) {
                clock.ms = ms;
                await jobs.add('mail', 1);
                counts.push(warnings.length);
            }
            assert.deepEqual(counts, [1, 1, 2]);
            assert.match(warnings[0], new RegExp(`the queue mail ${problem}`));
        });
    }

    it('warns of a failed look-up only if it has never seen the queue', async (t) => {
        const { jobs, answers, warnings, clock } = scriptedClient(t);
        await jobs.add('known', 1);
        clock.ms += MINUTE_MS;
        answers.resources = () => refusal(500);
        await jobs.add('known', 1);
        assert.deepEqual(warnings, []);
        await jobs.add('new', 1);
        assert.match(warnings[0], /new could not be checked for its kind: Queen answered 500/);
    });
});

describe("a task's first use", () => {
    it("passes on the broker's warnings", async (t) => {
        const { jobs, answers, warnings } = scriptedClient(t);
        answers.definitions = () => ({ warnings: [{ queue: 'mail', text: 'it is protected' }] });
        await jobs.define('mail').add(1);
        assert.deepEqual(warnings, ['Queen warns of the task mail: it is protected']);
    });

    it('adds nothing while it is refused, and is made again', async (t) => {
        const { jobs, answers, sentTo } = scriptedClient(t);
        const mail = jobs.define('mail');
        answers.definitions = () => refusal(404, { code: 'no_such_route' });
        await assert.rejects(mail.add(1), { name: 'QueenError', status: 404 });
        assert.deepEqual(sentTo('push'), []);
        answers.definitions = () => ({ warnings: [] });
        assert.equal(await mail.add(1, { id: 'a' }), 'a');
    });

    it('is repeated each minute, and sooner without an answer', async (t) => {
        const { jobs, answers, sentTo, clock } = scriptedClient(t);
        const mail = jobs.define('mail');
        const script = [refusal(503), refusal(500), { warnings: [] }, { warnings: [] }];
        answers.definitions = () => script.shift();
        const counts = [];
        for (const ms of [0, 9999, 10_000, 10_000 + MINUTE_MS, 60 * MINUTE_MS]) {
            clock.ms = ms;
            await mail.add(1);
            counts.push(sentTo('definitions').length);
        }
        assert.deepEqual(counts, [1, 1, 2, 3, 4]);
    });
});

describe('a wait', () => {
    it('polls until its deadline, and stays with the group of the first answer', async (t) => {
        const { jobs, answers, requests, clock } = scriptedClient(t);
        answers.jobs = ({ query }) => {
            clock.ms += Number(query.timeout);
            return { state: 'running', consumerGroup: 'senders' };
        };
        assert.equal((await jobs.wait('mail', 'a', 70)).state, 'running');
        assert.deepEqual(
            requests.map(({ query }) => [query.timeout, query.consumerGroup]),
            [
                ['30000', ''],
                ['30000', 'senders'],
                ['10000', 'senders'],
            ],
        );
    });

    for (const state of ['completed', 'dead', 'cancelled']) {
        it(`outlasts a missing job, and ends when it is ${state}`, async (t) => {
            const { jobs, answers } = scriptedClient(t);
            const script = [refusal(404), { state: 'retrying' }, { state }];
            answers.jobs = () => script.shift();
            assert.deepEqual(await jobs.wait('mail', 'a'), { state });
        });
    }
});

describe('a call on a job', () => {
    it('tells a missing job from a wrong URL or group', async (t) => {
        const { jobs, answers } = scriptedClient(t, { group: 'senders' });
        const mail = jobs.define('mail');
        const callAll = () => [mail.get('a'), mail.cancel('a'), mail.list()];
        answers.jobs = () => refusal(404);
        assert.deepEqual(await Promise.all(callAll()), [
            null,
            false,
            { jobs: [], nextAfter: null },
        ]);

        for (const answer of [
            () => refusal(404, { code: 'no_such_route' }),
            () => refusal(404, { code: 'no_such_group' }),
            () => new Response('<h1>Not Found</h1>', { status: 404 }),
        ]) {
            answers.jobs = answer;
            await Promise.all(callAll().map((call) => assert.rejects(call, { status: 404 })));
        }
    });

    it('is false when it is too late, and throws for any other conflict', async (t) => {
        const { jobs, answers } = scriptedClient(t);
        const mail = jobs.define('mail');
        const callAll = () => [
            mail.move('a', { delaySeconds: 1 }),
            mail.cancel('a'),
            mail.retry('a'),
        ];
        answers.jobs = () => refusal(409, { state: 'completed' });
        assert.deepEqual(await Promise.all(callAll()), [false, false, false]);
        answers.jobs = () => refusal(409);
        await Promise.all(callAll().map((call) => assert.rejects(call, { status: 409 })));
    });

    it('uses the oldest group, and chooses again when that is deleted', async (t) => {
        const { jobs, answers, sentTo, warnings } = scriptedClient(t);
        const groups = [
            { name: 'undated', subscriptionCreatedAt: null },
            { name: 'absent', subscriptionCreatedAt: '2019-01-01', awaitsFirstPop: true },
            { name: 'younger', subscriptionCreatedAt: '2021-01-01' },
            { name: 'older', subscriptionCreatedAt: '2020-01-01' },
        ];
        answers['consumer-groups'] = () => groups;
        answers.jobs = ({ query: { consumerGroup } }) => {
            if (!consumerGroup) return refusal(400, { code: 'group_required' });
            const exists = groups.some(({ name }) => name === consumerGroup);
            return exists ? { consumerGroup } : refusal(404, { code: 'no_such_group' });
        };
        const usedGroup = async () => (await jobs.get('mail', 'a')).consumerGroup;

        assert.deepEqual([await usedGroup(), await usedGroup()], ['older', 'older']);
        assert.equal(sentTo('consumer-groups').length, 1);
        assert.match(warnings[0], /has 2 consumer groups; the oldest, older, is used/);
        groups.pop();
        assert.equal(await usedGroup(), 'younger');
    });
});

it('a change of a queue throws if the broker has ignored it', async (t) => {
    const { jobs, answers } = scriptedClient(t);
    answers.configure = () => ({ options: { leaseScope: 'partition', paused: false } });
    await assert.rejects(jobs.createQueue('mail'), /mail did not become a job queue/);
    await assert.rejects(jobs.define('mail').pause(), /mail is protected/);
});

it('finds no job for a missing id', async () => {
    const jobs = new Jobs({ fetch: async () => new Response('{"error":"no such job"}', { status: 404 }) });
    for (const id of [null, undefined]) {
        assert.deepEqual([await jobs.get('q', id), await jobs.wait('q', id, 0), await jobs.cancel('q', id)], [null, null, false]);
    }
    await assert.rejects(jobs.debounce('q', undefined, 1, { delaySeconds: 1 }), /cannot be empty/);
});

it('does not wait for the broker in a transaction', async () => {
    const signals = [];
    const fetch = (url, { signal }) => new Promise((resolve, reject) => {
        signals.push(signal);
        signal.onabort = () => reject(signal.reason);
    });
    const jobs = new Jobs({ fetch });
    for (const payload of [1, 2]) await jobs.addInTransaction({ query: async () => {} }, 'q', payload);
    assert.deepEqual(signals.map(({ aborted }) => aborted), [false]);
});
