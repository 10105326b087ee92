// Answers name no group and no reading queue that the caller's token does not cover.
import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { V1, withClaims, withToken } from '../../lib/grants.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { placeOf } from '../../lib/readers.mjs';
import { SECRET } from '../../lib/tokens.mjs';

describe('what a confined token learns of others', () => {
    const c = useQueen({ workers: 1, env: { JWT_SECRET: SECRET } });
    const configure = (queue, options) => admin.ok('POST', `${V1}/configure`, { queue, options });
    const groupPath = (queue, group) => `${V1}/consumer-groups/${encodeURIComponent(group)}/queues/${queue}`;
    const take = async (queue, consumerGroup, more) =>
        (await admin.ok('GET', `${V1}/pop/queue/${queue}?${new URLSearchParams({ consumerGroup, batch: 1, ...more })}`)).messages[0];
    const settle = ({ transactionId, partitionId, leaseId, consumerGroup }, more) =>
        admin.ok('POST', `${V1}/ack`, { transactionId, partitionId, leaseId, consumerGroup, ...more });
    let admin;

    before(async () => {
        admin = await withClaims(c, {});
    });

    /* Each request must show `secret` to an admin, or it would prove nothing. Returns the others' answers. */
    async function assertHidden(callers, requests) {
        const answers = [], leaks = [];
        for (const [method, path, body] of requests) {
            const shown = async (who) => {
                const answer = await who.send(method, `${V1}/${path}`, body);
                return { answer, text: `${answer.text} ${answer.headers['queen-warning'] ?? ''}` };
            };
            const whole = await shown(admin);
            assert.match(whole.text, /secret/, path);
            for (const who of callers) {
                const { answer, text } = await shown(who);
                assert.equal(answer.status, whole.answer.status, `${path}: ${text}`);
                if (text.includes('secret')) leaks.push(`${method} ${path}`);
                answers.push(answer.json);
            }
        }
        assert.deepEqual(leaks, []);
        return answers;
    }

    /* Callers that may consume as the groups own*, by each way of narrowing a request. */
    async function consumersOf(queue) {
        const grant = (group) => ({ queue, group, ops: ['consume'] });
        const layers = [[{ kind: 'queue', name: '*', partition: '*', group: '^own', key: '*', ops: ['consume'] }]];
        const minted = await admin.ok('POST', `${V1}/tokens`, { sub: 'd1', allow: [grant('own*')] });
        return [await withClaims(c, { grants: [grant('own*'), { queue: unique(), ops: ['consume'] }, { queue, ops: ['produce'] }] }),
            await withClaims(c, { queues: [queue] }, { 'X-Queen-Scope': JSON.stringify({ v: 1, layers }) }), withToken(c, minted.token)];
    }

    it("a queue's page has only the conditions and options of the caller's groups", async () => {
        const queue = unique();
        await admin.push({ queue, payload: { own: 1, secret: 1 } });
        for (const group of ['own', 'secret']) {
            await take(queue, `${group}-filter`, { where: `data.${group} = 1`, wait: true, timeout: 600000 });
            await admin.ok('POST', `${groupPath(queue, group)}/configure`, { options: { retryLimit: 7 } });
        }
        for (const page of await assertHidden(await consumersOf(queue), [['GET', `resources/queues/${queue}`]])) {
            assert.deepEqual(page.groupOptions, { own: { retryLimit: 7 } });
            assert.deepEqual(page.route.readers.map(({ group, where }) => [group, where]), [['own-filter', 'data.own = 1']]);
        }
        const everyGroup = await withClaims(c, { grants: [{ queue, ops: ['consume'] }] });
        assert.deepEqual(Object.keys((await everyGroup.ok('GET', `${V1}/resources/queues/${queue}`)).groupOptions), ['own', 'secret']);
    });

    it("a job has only the states and errors of the caller's groups", async () => {
        const queue = unique();
        await configure(queue, { profile: 'jobs', retryDelay: 3600000 });
        await admin.push({ queue, transactionId: 'j' });
        for (const group of ['own', 'secret']) await settle(await take(queue, group), { status: 'failed', error: `${group} error` });
        const callers = await consumersOf(queue);
        for (const job of await assertHidden(callers, [['GET', `jobs/${queue}/j?consumerGroup=own`]]))
            assert.deepEqual(job.groups.map(({ consumerGroup, lastError }) => [consumerGroup, lastError]), [['own', 'own error']]);
        for (const refusal of await assertHidden(callers, [['GET', `jobs/${queue}/j?consumerGroup=own-typo`]]))
            assert.deepEqual([refusal.code, refusal.consumerGroups], ['no_such_group', ['own']]);
    });

    it('a refused ack does not name the group that holds the lease', async () => {
        const queue = unique();
        await admin.push({ queue });
        const { transactionId, partitionId } = await take(queue, 'secret');
        const ack = { transactionId, partitionId, consumerGroup: 'own' };
        await assertHidden(await consumersOf(queue), [['POST', 'ack', ack]]);
    });

    it("a consumer does not learn its queue's sources, which the queue's owner manages as an option", async () => {
        const [source, queue] = [unique('secret'), unique()];
        await configure(source, {});
        await configure(queue, { from: source });
        await assertHidden([await withClaims(c, { grants: [{ queue, ops: ['consume'] }] })], [['GET', `resources/queues/${queue}`]]);
        const owner = await withClaims(c, { queues: [queue] });
        assert.deepEqual((await owner.ok('GET', `${V1}/export`)).queues[queue].options.from, [source]);
    });

    describe('of a source with a reader that is behind', () => {
        const queue = unique(), ownReader = unique();
        let owner, letter;

        before(async () => {
            await configure(queue, {});
            for (const reader of [unique('secret'), `secret${'x'.repeat(490)}`, ownReader]) await configure(reader, { from: queue });
            await admin.push({ queue, transactionId: 'first' });
            const places = (await admin.ok('GET', `${V1}/consumer-groups?queue=${queue}`)).map((group) => group.name);
            for (const place of places) await admin.ok('POST', `${groupPath(queue, place)}/pause`, {});
            letter = await take(queue, 'own');
            await settle(letter, { status: 'dlq' });
            await admin.push({ queue, transactionId: 'm' });
            await until(async () => (await admin.send('GET', `${V1}/consumer-groups/lagging?minLagSeconds=0`)).text.includes('secret'), 'the lag');
            owner = await withClaims(c, { queues: [queue, ownReader] });
        });

        it('the reports leave it out, and show a reader that the token covers', async () => {
            const paths = [`resources/queues/${queue}/why`, `resources/queues/${queue}/why?byCause=true`, `resources/queues/${queue}`, 'resources/queues',
                `status/queues/${queue}`, 'resources/attention?limit=1000', 'consumer-groups', `consumer-groups?queue=${queue}&count=true`,
                'consumer-groups/lagging?minLagSeconds=0', `messages/${letter.partitionId}/m`, `messages/search?queue=${queue}&transactionId=m`];
            const answers = await assertHidden([owner], paths.map((path) => ['GET', path]));
            for (const [i, answer] of answers.entries()) assert.ok(JSON.stringify(answer).includes(ownReader), paths[i]);
            assert.deepEqual(answers[0].groups.map((group) => group.name).sort(), [placeOf(ownReader), 'own']);
            await assertHidden([await withClaims(c, { grants: [{ queue, ops: ['consume'] }] })], [['GET', `consumer-groups?queue=${queue}`]]);
        });

        it('refusals and dry runs do not name it', async () => {
            const truncation = { partition: 'Default', beforeOffset: 2 };
            await settle(await take(queue, 'own'));
            const [deletion, refusal] = await assertHidden([await withClaims(c, { queues: [queue] })], [
                ['POST', `dlq/replay`, { queue, dryRun: true }], ['POST', `queues/${queue}/truncate`, { ...truncation, force: true, dryRun: true }],
                ['POST', `queues/${queue}/truncate`, truncation]]).then((answers) => answers.slice(1));
            assert.deepEqual([deletion.unfinished, refusal.unfinished, refusal.code], [[], [], 'unfinished']);
            assert.match(refusal.error, /^a reading queue that the token does not cover has not finished/);
            const { status, json } = await (await withClaims(c, { queues: [queue] })).send('DELETE', `${V1}/resources/queues/${queue}`);
            assert.deepEqual([status, json.code], [409, 'has_readers']);
            assert.match(json.error, /read by a queue that the token does not cover and 2 more/);
        });

        it('the other reports have no name of it', async () => {
            const paths = ['export', `resources/queues/${queue}/depth`, `resources/queues/${queue}/leases`, 'resources/overview', 'resources/activity',
                'resources/jobs', 'resources/partitions', 'resources/timers', 'status/queues', 'status/analytics', 'analytics/queue-lag',
                'analytics/queue-ops', 'analytics/queue-parked-replicas', 'analytics/retention', 'workers', 'messages', 'dlq', 'dlq/reasons',
                'consumer-groups/own', `consumer-groups/own/queues/${queue}`];
            for (const path of paths) assert.doesNotMatch(JSON.stringify(await owner.ok('GET', `${V1}/${path}`)), /secret/, path);
        });
    });

    it('a reader with a long name is shown to the token that covers it', async () => {
        const queue = unique(), reader = `${queue}${'x'.repeat(490 - queue.length)}`;
        await admin.push({ queue });
        await configure(reader, { from: queue });
        for (const queues of [[`${queue}*`], [queue, reader]])
            assert.deepEqual((await (await withClaims(c, { queues })).ok('GET', `${V1}/consumer-groups?queue=${queue}`)).map((group) => group.reader), [reader]);
    });
});
