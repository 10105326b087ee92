// What is stored and shown of a group's own options.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertError, QUEUE_MODE, unique, useQueen } from '../../lib/queen.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';

const DEFAULTS = {
    leaseTime: 300,
    maxConcurrency: 0,
    rateLimit: false,
    retryLimit: 3,
    retryMode: 'inOrder',
    retryScope: 'batch',
    retryDelay: 1000,
    retryBackoff: 1,
    retryDelayMax: 300000,
    maxDeliveries: 0,
};
const RATE = { messages: 5, perSeconds: 60 };
const admin = bearer(await sign({ role: 'admin', sub: 'ops' }));
const service = bearer(await sign({ role: 'read-write', sub: 'shop' }));

const c = useQueen({ workers: 1, defaultPause: true, env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET } });

/** @type {(queue: string, group?: string) => string} */
const routeOf = (queue, group = 'billing') =>
    `/api/v1/consumer-groups/${encodeURIComponent(group)}/queues/${queue}`;

/** @type {(answer: {rawHeaders: string[]}) => string[]} */
const warningsOf = ({ rawHeaders }) =>
    rawHeaders.filter((_, place) => /^queen-warning$/i.test(rawHeaders[place - 1] ?? ''));

/** @type {(queue: string, options: object, rest?: object) => Promise<any>} */
async function configureQueue(queue, options, rest) {
    const answer = await c.queen.post('/api/v1/configure', { queue, options, ...rest }, service);
    assert.equal(answer.status, 200, answer.text);
    return answer;
}

/** @type {(options?: object) => Promise<string>} */
async function newQueue(options = {}) {
    const queue = unique();
    await configureQueue(queue, options);
    return queue;
}

/** @type {(queue: string, options: unknown, rest?: Record<string, any>) => Promise<any>} */
const send = (queue, options, { group, caller = service, ...rest } = {}) =>
    c.queen.post(`${routeOf(queue, group)}/configure`, { options, ...rest }, caller);

/** @type {typeof send} */
async function configure(queue, options, rest) {
    const answer = await send(queue, options, rest);
    assert.equal(answer.status, 200, answer.text);
    return { ...answer.json, warnings: warningsOf(answer) };
}

describe("configuring a group's options", () => {
    it('overrides those that it names, and inherits the others as they change', async () => {
        const queue = await newQueue({ retryLimit: 5, rateLimit: RATE });
        assert.deepEqual(await configure(queue, { retryLimit: '9', leaseTime: 300 }), {
            configured: true,
            queue,
            consumerGroup: 'billing',
            options: { ...DEFAULTS, retryLimit: 9, rateLimit: RATE },
            ownOptions: { leaseTime: 300, retryLimit: 9 },
            warnings: [],
        });
        await configureQueue(queue, { leaseTime: 7, retryDelay: 20 });
        const merged = await configure(queue, { retryLimit: null, rateLimit: 0 });
        assert.deepEqual(merged.options, { ...DEFAULTS, retryLimit: 5, retryDelay: 20 });
        assert.deepEqual(merged.ownOptions, { leaseTime: 300, rateLimit: false });
        const replaced = await configure(queue, { maxDeliveries: 2 }, { mode: 'replace' });
        assert.deepEqual(replaced.ownOptions, { maxDeliveries: 2 });
        assert.deepEqual((await configure(queue, {}, { group: QUEUE_MODE })).ownOptions, {});
    });

    it('refuses bad input with its cause, and stores none of it', async () => {
        const queue = await newQueue();
        for (const [options, pattern, rest] of [
            [{ retryLimit: 1, maxSize: 5 }, /maxSize is no option of a group; set it on the queue/],
            [{ paused: true }, /pause and resume/],
            [{ retryLimit: 1, retryMode: 'never' }, /retryMode must be "inOrder" or "later"/],
            [{ maxConcurrency: -1 }, /maxConcurrency must be from 0/],
            [{ rateLimit: { messages: 1 } }, /rateLimit needs perSeconds/],
            [{ retry_limit: 1 }, /retryLimit/],
            [undefined, /options is required/, { retryLimit: 1 }],
            [{ retryLimit: 1 }, /mode must be merge or replace/, { mode: 'create' }],
            [{ retryLimit: 1 }, /partition would narrow/, { partition: 'p' }],
            [{ retryLimit: 1 }, /reading queue/, { group: '__QUEEN_READER__:copy' }],
        ]) {
            assertError(await send(queue, options, rest), 400, pattern);
        }
        assert.deepEqual((await configure(queue, {})).ownOptions, {});
        assertError(await send(unique(), { retryLimit: 1 }), 404, /create it with/);
    });

    it('warns as for a queue, and refuses what it would ignore if asked to', async () => {
        const queue = await newQueue();
        const options = { colour: 'red', leaseTime: 5 };
        const strict = { headers: { ...service.headers, Prefer: 'handling=strict' } };
        assert.equal((await send(queue, options, { caller: strict })).status, 400);
        assert.deepEqual((await configure(queue, {})).ownOptions, {});
        assert.deepEqual((await configure(queue, options)).warnings, [
            'option "colour" is unknown and was ignored',
        ]);
        for (const [option, value] of [['retryLimit', -1], ['leaseTime', 0]]) {
            assertError(await send(queue, { [option]: value }), 400, new RegExp(`${option} must be from`));
        }
    });

    it('needs an admin with override in a protected queue, and is audited', async () => {
        const queue = await newQueue({ protected: true });
        for (const [rest, reason] of [
            [{}, /an admin must send "override":true; the call differs in retryLimit$/],
            [{ caller: admin }, /an admin must send/],
            [{ override: true }, /override needs the admin role/],
        ]) {
            const answer = await configure(queue, { retryLimit: 9 }, rest);
            assert.deepEqual(answer.ownOptions, {});
            assert.match(answer.warnings.join(), reason);
        }
        const allowed = { caller: admin, override: true };
        assert.equal((await configure(queue, { retryLimit: 9 }, allowed)).options.retryLimit, 9);
        assert.deepEqual((await configure(queue, { retryLimit: 9 })).warnings, []);
        const lines = c.instance.log('worker').split('\n');
        const audited = lines.filter((line) => line.match(`group.configure.*${queue}`));
        assert.equal(audited.length, 1);
        for (const field of ['subject="ops"', 'group="billing"', 'changes="retryLimit"']) {
            assert.ok(audited[0].includes(field), audited[0]);
        }
    });
});

/** @type {(target: string) => Promise<any>} */
const read = async (target) => (await c.queen.get(target, admin)).json;

/** @type {(queue: string) => Promise<any>} */
const optionsByGroup = async (queue) =>
    (await read(`/api/v1/resources/queues/${queue}`)).groupOptions;

/** @type {(target: string) => Promise<void>} */
async function remove(target) {
    const answer = await c.queen.request('DELETE', target, admin);
    assert.equal(answer.status, 200, answer.text);
}

/** @type {(queue: string, id: string) => Promise<any>} */
const push = (queue, id) =>
    c.queen.post('/api/v1/push', { items: [{ queue, transactionId: id, payload: 1 }] }, service);

/** @type {(queue: string, parameters: object) => Promise<string[]>} */
async function popIds(queue, parameters) {
    const answer = await c.queen.pop(queue, { batch: 10, ...parameters }, service);
    return answer.status === 204 ? [] : answer.json.messages.map((each) => each.transactionId);
}

describe('a group with options of its own', () => {
    const OWN = { retryLimit: 9 };

    it('is shown before its first pop, and as subscribed after it', async () => {
        const [queue, group] = [await newQueue(), unique('g')];
        await push(queue, 'a');
        await configure(queue, OWN, { group });
        const reports = async () => [
            await read(routeOf(queue, group)),
            (await read(`/api/v1/consumer-groups/${group}`))[queue],
            (await read('/api/v1/consumer-groups')).find(({ name }) => name === group),
            (await read(`/api/v1/consumer-groups?queue=${queue}&count=true`)).groups[0],
        ];
        for (const report of await reports()) {
            assert.deepEqual([report.ownOptions, report.notSubscribed], [OWN, true]);
        }
        assert.deepEqual((await read(routeOf(queue, group))).options, { ...DEFAULTS, ...OWN });
        await popIds(queue, { consumerGroup: group });
        for (const report of await reports()) {
            assert.deepEqual([report.ownOptions, report.notSubscribed], [OWN, undefined]);
        }
    });

    it("is shown on a message, beside the queue's values", async () => {
        const queue = await newQueue();
        await push(queue, 'a');
        await configure(queue, OWN);
        let partitionId;
        for (const consumerGroup of ['audit', 'billing']) {
            const parameters = { consumerGroup, subscriptionMode: 'all' };
            [{ partitionId }] = (await c.queen.pop(queue, parameters, service)).json.messages;
        }
        const { queueConfig, consumerGroups } = await read(`/api/v1/messages/${partitionId}/a`);
        assert.equal(queueConfig.retryLimit, 3);
        assert.deepEqual(
            consumerGroups.map((group) => group.ownOptions),
            [undefined, OWN],
        );
    });

    it('may have any name, also in a queue file', async () => {
        const [queue, copy] = [await newQueue({ leaseTime: 1 }), unique()];
        const names = ['0', '-1', 'null', 'lease_time', '__proto__', 'a/b "c" {é},\\', '$.*'];
        const expected = names.map((name, place) => [name, { leaseTime: 100 + place }]);
        await push(queue, 'a');
        for (const [group, options] of expected) {
            await configure(queue, options, { group });
            assert.deepEqual((await read(routeOf(queue, group))).options.leaseTime, options.leaseTime);
        }
        await apply({ [copy]: (await read(`/api/v1/export?queue=${queue}`)).queues[queue] });
        assert.deepEqual(await optionsByGroup(copy), Object.fromEntries(expected));
        await remove(routeOf(copy, '0'));
        assert.deepEqual(await optionsByGroup(copy), Object.fromEntries(expected.slice(1)));
    });

    it('still chooses its start at its first pop', async () => {
        const queue = await newQueue();
        await push(queue, 'a');
        for (const group of ['all', 'new']) await configure(queue, OWN, { group });
        await push(queue, 'b');
        const start = (mode) => popIds(queue, { consumerGroup: mode, subscriptionMode: mode });
        assert.deepEqual([await start('all'), await start('new')], [['a', 'b'], []]);
    });

    it('is no group of a job queue until it pops, so no worker joins it by itself', async () => {
        const queue = await newQueue({ profile: 'jobs' });
        await configure(queue, OWN);
        await push(queue, 'a');
        assert.deepEqual(await read(`/api/v1/consumer-groups?queue=${queue}`), []);
        assert.deepEqual(await popIds(queue, {}), ['a']);
        assert.equal((await read(`/api/v1/jobs/${queue}/a`)).state, 'running');
    });

    it('is named by the queue, and by a change that does not reach it', async () => {
        const queue = await newQueue();
        assert.equal(await optionsByGroup(queue), undefined);
        await configure(queue, OWN);
        await configure(queue, { rateLimit: false }, { group: 'audit' });
        assert.deepEqual(await optionsByGroup(queue), {
            audit: { rateLimit: false },
            billing: OWN,
        });
        assert.deepEqual(warningsOf(await configureQueue(queue, { retryLimit: 4, leaseTime: 5 })), [
            'retryLimit has changed, but not for the groups that have their own: billing',
        ]);
        assert.deepEqual(warningsOf(await configureQueue(queue, { retryLimit: 4 })), []);
    });

    it('keeps them through a replace, a seek and a clear', async () => {
        const queue = await newQueue();
        await push(queue, 'a');
        await configure(queue, OWN);
        await configureQueue(queue, {}, { mode: 'replace' });
        await c.queen.post(`${routeOf(queue)}/seek`, { toEnd: true }, admin);
        await remove(`/api/v1/queues/${queue}/clear`);
        assert.deepEqual(await optionsByGroup(queue), { billing: OWN });
    });

    it('loses them with every deletion, whether or not it has popped', async () => {
        const group = unique('g');
        for (const hasPopped of [false, true]) {
            for (const target of [
                (queue) => routeOf(queue, group),
                (queue) => `${routeOf(queue, group)}?deleteMetadata=false`,
                () => `/api/v1/consumer-groups/${group}`,
                (queue) => `/api/v1/resources/queues/${queue}`,
            ]) {
                const queue = await newQueue();
                await configure(queue, OWN, { group });
                if (hasPopped) await popIds(queue, { consumerGroup: group });
                await remove(target(queue));
                await configureQueue(queue, {});
                assert.equal(await optionsByGroup(queue), undefined, target(queue));
            }
        }
    });

    it('is one of at most 200 in its queue', async () => {
        const queue = await newQueue();
        const groups = Array.from({ length: 200 }, (_, place) => [`g${place}`, { options: OWN }]);
        await apply({ [queue]: { groups: Object.fromEntries(groups) } });
        assertError(await send(queue, OWN), 400, /200 groups .* which is the limit/);
        await configure(queue, { retryLimit: 1 }, { group: 'g7' });
        groups[0][0] = 'a';
        const exchanged = await apply({ [queue]: { groups: Object.fromEntries(groups) } });
        assert.equal(exchanged.status, 200, exchanged.text);
    });
});

/** @type {(queues: object, query?: string, caller?: object) => Promise<any>} */
const apply = (queues, query = '', caller = service) =>
    c.queen.post(`/api/v1/apply${query}`, { queues }, caller);

describe('groups in a queue file', () => {
    const OWN = { rateLimit: false, retryLimit: 9 };
    const GROUPS = { billing: { options: OWN } };

    it('are exported, and applied to a new protected queue', async () => {
        const [queue, copy] = [await newQueue(), unique()];
        await configure(queue, OWN);
        await configureQueue(queue, { protected: true });
        const exported = (await read(`/api/v1/export?queue=${queue}`)).queues[queue];
        assert.deepEqual(exported.groups, GROUPS);
        assert.deepEqual((await apply({ [queue]: exported })).json.changes, []);
        assert.deepEqual((await apply({ [copy]: exported })).json.changes.at(-1), {
            queue: copy,
            kind: 'group',
            name: 'billing',
            from: null,
            to: OWN,
        });
        assert.deepEqual(await optionsByGroup(copy), { billing: OWN });
        assert.match(
            c.instance.log('worker'),
            new RegExp(`group.configure.*${copy}.*group="billing".*changes="rateLimit,retryLimit"`),
        );
        const without = { [copy]: { options: { protected: true }, groups: {} } };
        assertError(await apply(without), 409, /protected, and the file differs in .*"billing"/);
        assert.equal((await apply(without, '?override=true', admin)).status, 200);
        assert.equal(await optionsByGroup(copy), undefined);
    });

    it('keep their options if the file has no groups, also in a protected queue', async () => {
        const queue = await newQueue();
        await configure(queue, OWN);
        await configureQueue(queue, { protected: true });
        for (const groups of [undefined, null]) {
            const answer = await apply({ [queue]: { options: { protected: true }, groups } });
            assert.deepEqual(answer.json, { dryRun: false, changes: [], warnings: [] });
        }
        assert.deepEqual(await optionsByGroup(queue), { billing: OWN });
    });

    it('lose the options that its groups omit, which a dry run shows', async () => {
        const queue = await newQueue();
        await configure(queue, OWN);
        const { changes, warnings } = (await apply({ [queue]: { groups: {} } }, '?dryRun=true')).json;
        assert.deepEqual(changes, [{ queue, kind: 'group', name: 'billing', from: OWN, to: null }]);
        assert.match(warnings[0].text, /^the file omits the group "billing"/);
        assert.deepEqual(await optionsByGroup(queue), { billing: OWN });
    });

    it('change nothing if one of them has a fault', async () => {
        const queue = await newQueue();
        for (const [fault, pattern] of [
            [{ options: { retrylimit: 1 } }, /group "z": options: "retrylimit" .* mean retryLimit/],
            [{ options: { leaseTime: 0 } }, /group "z": options: leaseTime must be from 1/],
            [{ options: { where: 'a' } }, /group "z": options: where is no option of a group/],
            [{ retryLimit: 1 }, /group "z": .*"retryLimit" is no field here/],
            [7, /group "z"/],
        ]) {
            const groups = { ...GROUPS, z: fault };
            assertError(await apply({ [queue]: { groups } }), 400, pattern);
        }
        const ofReader = { ...GROUPS, '__QUEEN_READER__:z': GROUPS.billing };
        assertError(await apply({ [queue]: { groups: ofReader } }), 400, /:z": .*reading queue/);
        assertError(await apply({ [queue]: { groups: { '': {} } } }), 400, /group "": /);
        const twice = `{"queues":{"${queue}":{"groups":{"a":{},"\\u0061":{}}}}}`;
        assertError(await c.queen.post('/api/v1/apply', twice, service), 400, /"a" is given twice/);
        const definition = { queues: { [queue]: { groups: GROUPS } } };
        assertError(await c.queen.post('/api/v1/definitions', definition, service), 400, /apply/);
        assert.equal(await optionsByGroup(queue), undefined);
    });
});
