// Filtered groups in a queue file.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FilteredGroup, WHERE } from '../../lib/filters.mjs';
import { FILTER_PATIENCE, holding } from '../../lib/internals/named_timers.mjs';
import { unique, useQueen } from '../../lib/queen.mjs';
import { newQueue } from '../../lib/readers.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';
import { finish } from '../ctl/program.mjs';

const OTHER = "data.k = 'n'";
const PLAIN = { where: undefined, autoAck: true }; // the pop of a consumer that knows no condition
const NOTHING = { dryRun: false, changes: [], warnings: [] };
const fileOf = (queue, groups, options = {}) => ({ queues: { [queue]: { options, groups } } });

describe('a queue file with filtered groups', { concurrency: 4 }, () => {
    const c = useQueen({ env: holding(FILTER_PATIENCE) });
    const send = (file, query = '') => c.queen.post(`/api/v1/apply${query}`, file);
    async function apply(...args) {
        const answer = await send(...args);
        assert.equal(answer.status, 200, answer.text);
        return answer.json;
    }
    const exported = async (queue) => (await c.queen.get(`/api/v1/export?queue=${queue}`)).json.queues[queue];

    it('is exported in a form that changes nothing, and that makes the same groups elsewhere', async () => {
        const { queue } = await FilteredGroup.start(c.queen, {}, { subscriptionMode: 'new' });
        const latest = new FilteredGroup(c.queen, queue, 'latest');
        await latest.take([], { where: OTHER, subscriptionMode: 'all', conflation: true });
        await latest.call('POST', 'configure', { options: { retryLimit: 9 } });
        await new FilteredGroup(c.queen, queue, 'plain').call('POST', 'configure', { options: { retryLimit: 1 } });
        const entry = await exported(queue);
        assert.deepEqual(entry.groups, {
            g: { where: WHERE, options: {} },
            latest: { where: OTHER, start: 'all', conflation: true, options: { retryLimit: 9 } },
            plain: { options: { retryLimit: 1 } },
        });
        assert.deepEqual(await apply({ queues: { [queue]: entry } }), NOTHING);

        const copy = new FilteredGroup(c.queen, unique());
        await apply({ queues: { [copy.queue]: entry } });
        assert.deepEqual((await exported(copy.queue)).groups, entry.groups);
        await copy.push(['n1', 'y2']);
        await copy.take(['y2'], PLAIN);
    });

    it('starts a new group with the next push, or with the stored messages', async () => {
        const now = new FilteredGroup(c.queen, await newQueue(c.queen)), all = new FilteredGroup(c.queen, now.queue, 'all');
        await now.push(['y1', 'n2']);
        await apply(fileOf(now.queue, { g: { where: WHERE }, all: { where: WHERE, start: 'all' } }));
        await now.push(['y3']);
        await now.take(['y3'], { ...PLAIN, subscriptionMode: 'all' });
        await all.take(['y1', 'y3'], { ...PLAIN, batch: 10 });
        assert.deepEqual(await apply(fileOf(now.queue, { g: { where: [['data.k', '==', 'y']], start: 'all' }, all: { where: WHERE } })), NOTHING);
        await now.take([], PLAIN);
    });

    it('creates, changes and removes a condition for later messages, and shows each in a dry run', async () => {
        const group = new FilteredGroup(c.queen, await newQueue(c.queen)), { queue } = group;
        for (const [n, from, to] of [[1, null, WHERE], [2, WHERE, OTHER], [3, OTHER, null]]) {
            const file = fileOf(queue, { g: { where: to } }), changes = [{ queue, kind: 'filter', name: 'g', from, to }];
            assert.deepEqual(await apply(file, '?dryRun=true'), { dryRun: true, changes, warnings: [] });
            assert.equal((await exported(queue)).groups?.g.where ?? null, from);
            assert.deepEqual(await apply(file), { ...NOTHING, changes });
            assert.deepEqual(await apply(file), NOTHING);
            await group.push([`y${n}`, `n${n}`]);
        }
        await group.take(['y1', 'n2', 'y3', 'n3'], { ...PLAIN, batch: 10 });
    });

    it('keeps a condition that it omits, and says so if it lists the group', async () => {
        const group = await FilteredGroup.start(c.queen);
        assert.deepEqual(await apply(fileOf(group.queue, {})), NOTHING);
        const { warnings } = await apply(fileOf(group.queue, { g: { options: { retryLimit: 2 } } }));
        assert.match(warnings.map(({ text }) => text).join(), /omits where for the group "g", so its condition stays/);
        await group.push(['n1', 'y2']);
        await group.take(['y2'], PLAIN);
    });

    it('leaves a plain group as it is if it lists no condition', async () => {
        const queue = await newQueue(c.queen);
        await c.queen.pop(queue, { consumerGroup: 'g' });
        assert.deepEqual(await apply(fileOf(queue, { g: { where: null }, h: { where: [] } })), NOTHING);
    });

    it('is refused whole, with the place of the fault', async () => {
        const queue = await newQueue(c.queen), bystander = unique();
        await c.queen.pop(queue, { consumerGroup: 'plain' });
        for (const [name, entry, code, text, options] of [
            ['plain', { where: WHERE }, 'where_mismatch', /without a condition; delete the group first/],
            ['g', { where: WHERE }, 'bad_source', /job queue/, { profile: 'jobs' }],
            ['g', { where: 'data >' }, 'bad_where', /where: at character/],
            ['g', { where: '' }, 'bad_where', /is empty/],
            ['g', { where: 'data.id%2 = 0' }, 'bad_where', /id%2/],
            ['g', { where: WHERE, start: 'soon' }, undefined, /start must be now or all/],
            ['g', { where: WHERE, conflation: 'often' }, undefined, /conflation/],
            ['g', { start: 'all' }, undefined, /need where/],
            ['g', { filter: WHERE }, undefined, /"filter" is no field/],
            ['g', { options: { where: WHERE } }, undefined, /beside options/],
            ['__QUEUE_MODE__', { where: WHERE }, undefined, /named group/],
            ['__QUEEN_READER__:x', { where: WHERE }, undefined, /reserved/],
        ]) {
            const { status, json } = await send({ queues: { [bystander]: {}, ...fileOf(queue, { [name]: entry }, options).queues } });
            assert.deepEqual([status, json.code], [400, code], JSON.stringify([entry, json]));
            assert.match(json.error, new RegExp(`^queue "${queue}": group "${name}": `));
            assert.match(json.error, text);
        }
        assert.equal((await c.queen.get(`/api/v1/resources/queues/${bystander}`)).status, 404);
        assert.match((await c.queen.post('/api/v1/definitions', fileOf(unique(), { g: { where: WHERE } }))).json.error, /groups belong in/);
    });

    it('passes on a warning about a condition, also beside a schedule', async () => {
        const queue = unique(), schedules = { daily: { cron: '0 9 * * *', payload: {} } };
        const answer = await send({ queues: { [queue]: { groups: { g: { where: "headers.rank > '5'" } }, schedules } } });
        assert.equal(answer.status, 200, answer.text);
        assert.match(answer.rawHeaders.join(), /compares bytes/);
    });

    it('changes the conditions of a protected queue only with override', async () => {
        const { queue } = await FilteredGroup.start(c.queen, { protected: true });
        const file = (groups) => fileOf(queue, groups, { protected: true });
        assert.deepEqual(await apply(file({ g: { where: WHERE } })), NOTHING);
        for (const groups of [{ g: { where: OTHER } }, { h: { where: OTHER } }]) assert.equal((await send(file(groups))).status, 409);
        assert.equal((await apply(file({ g: { where: OTHER } }), '?override=true')).changes[0].to, OTHER);
    });

    it('takes turns with other files and with first pops', async () => {
        const queue = await newQueue(c.queen), names = ['a', 'b', 'c', 'd'];
        const groups = Object.fromEntries(names.map((name) => [name, { where: WHERE, options: {} }]));
        await Promise.all(names.flatMap((name) => [apply(fileOf(queue, groups)), new FilteredGroup(c.queen, queue, name).take([], { subscriptionMode: 'new' })]));
        assert.deepEqual((await exported(queue)).groups, groups);
    });

    it('passes through queenctl export and apply', async () => {
        const { queue } = await FilteredGroup.start(c.queen), copy = unique();
        const text = (await finish(c, ['export', queue])).out.replace(queue, copy);
        assert.equal((await finish(c, ['apply', '-'], { input: text })).out, `+ ${copy}\n+ ${copy}: group g: where "${WHERE}"\n`);
        const { out } = await finish(c, ['apply', '-', '--dry-run'], { input: text.replace(WHERE, OTHER) });
        assert.equal(out, `~ ${copy}: group g: where "${WHERE}" -> "${OTHER}"\n`);
    });
});

describe('conditions and confined tokens', () => {
    const c = useQueen({ workers: 1, env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant', JWT_QUEUES_CLAIM: 'queues' } });
    const as = async (claims, method, target, body) =>
        c.queen.request(method, `/api/v1/${target}`, { ...bearer(await sign({ role: 'read-write', tenant: '00000000-0000-4000-8000-000000000006', queues: ['*'], ...claims })), body: JSON.stringify(body) });
    const groupsFor = async (claims) => Object.entries((await as(claims, 'GET', 'export')).json.queues).map(([name, { groups }]) => [name, groups?.g.where]);

    it('a file reaches only the queues and the tenant of its token', async () => {
        const mine = { queues: ['mine'] }, tenant = { tenant: '00000000-0000-4000-8000-000000000007' };
        assert.equal((await as({}, 'POST', 'apply', fileOf('theirs', { g: { where: WHERE } }))).status, 200);
        assert.equal((await as(mine, 'POST', 'apply', fileOf('mine', { g: { where: OTHER } }))).status, 200);
        assert.equal((await as(mine, 'POST', 'apply', fileOf('theirs', { g: { where: null } }))).status, 403);
        assert.equal((await as(tenant, 'POST', 'apply', fileOf('theirs', { g: { where: 'data exists' } }))).status, 200);
        assert.deepEqual(await groupsFor(mine), [['mine', OTHER]]);
        assert.deepEqual(await groupsFor(tenant), [['theirs', 'data exists']]);
        assert.deepEqual(await groupsFor({}), [['mine', OTHER], ['theirs', WHERE]]);
    });

    it("a consumer's grant lets it remove the condition of its own group", async () => {
        const tenant = { tenant: '00000000-0000-4000-8000-000000000008' };
        const consumer = { ...tenant, queues: undefined, grants: [{ queue: 'q', group: 'g', ops: ['consume'] }] };
        assert.equal((await as(tenant, 'POST', 'apply', fileOf('q', { g: { where: WHERE }, h: { where: WHERE } }))).status, 200);
        const remove = async (group) => (await as(consumer, 'POST', `consumer-groups/${group}/subscription`, { queue: 'q', where: null })).status;
        assert.deepEqual([await remove('g'), await remove('h')], [200, 403]);
    });
});
