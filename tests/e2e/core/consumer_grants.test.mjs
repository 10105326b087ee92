// What a job worker needs beside pops and acks, with a token that can only consume.
import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { V1, assertDenied, withClaims } from '../../lib/grants.mjs';
import { unique, until, useQueen } from '../../lib/queen.mjs';
import { SECRET } from '../../lib/tokens.mjs';
import { finish } from '../ctl/program.mjs';

describe('a token that can only consume', () => {
    const c = useQueen({ workers: 1, env: { JWT_SECRET: SECRET } });
    const consume = (queue, more) => ({ queue, group: 'hook', ops: ['consume'], ...more });
    const granted = (...grants) => withClaims(c, { role: 'read-write', grants });
    const beat = (queue, consumerGroup, more) => ({ kind: 'test', host: 'h', queues: [{ queue, consumerGroup }], ...more });
    let admin;

    before(async () => {
        admin = await withClaims(c, {});
    });

    async function jobQueue() {
        const queue = unique();
        await admin.ok('POST', `${V1}/configure`, { queue, options: { profile: 'jobs' } });
        await admin.push({ queue, transactionId: 'j' });
        return queue;
    }

    it('runs the runner without a warning', async () => {
        const queue = await jobQueue(), { token } = await granted(consume(queue));
        const { err } = await finish(c, ['work', queue, '--group', 'hook', '--until-empty', '--pass-token', '--', 'queenctl', 'jobs', 'progress', '40'],
            { env: { QUEENCTL_TOKEN: token } });
        assert.doesNotMatch(err, /cannot|HTTP 403/);
        assert.equal((await admin.ok('GET', `${V1}/jobs/${queue}/j`)).state, 'completed');
    });

    it('reads what concerns its own queue and group, and no other', async () => {
        const [queue, other] = [await jobQueue(), await jobQueue()];
        const hook = await granted(consume(queue), { queue: other, ops: ['produce'] });
        const device = await granted(consume(queue, { partition: 'd1' }));
        const [{ leaseId }] = (await hook.ok('GET', `${V1}/pop/queue/${queue}?consumerGroup=hook`)).messages;
        const ofGroup = (name, group) => [
            ['GET', `${V1}/resources/queues/${name}/depth?group=${group}`], ['GET', `${V1}/resources/queues/${name}/depth?consumerGroup=${group}`],
            ['GET', `${V1}/consumer-groups?queue=${name}&consumerGroup=${group}`], ['GET', `${V1}/jobs/${name}/j?consumerGroup=${group}`],
            ['POST', `${V1}/workers/${unique()}`, beat(name, group)]];
        const all = (name) => [...ofGroup(name, 'hook'), ['GET', `${V1}/resources/queues/${name}`],
            ['POST', `${V1}/jobs/${name}/j/progress`, { leaseId, progress: 1 }]];
        for (const request of all(queue)) {
            await hook.ok(...request);
            assertDenied(await device.send(...request), /all partitions/);
        }
        for (const request of [...all(other), ...ofGroup(queue, 'other'), ...ofGroup(queue, '')]) assertDenied(await hook.send(...request));
        for (const path of ['consumer-groups', 'consumer-groups?consumerGroup=hook', `consumer-groups?queue=${queue}&group=hook`,
            `jobs/${queue}/j?group=hook`, `resources/queues/${queue}/depth?group=other&consumerGroup=hook`]) assertDenied(await hook.send('GET', `${V1}/${path}`));
        const groups = await (await granted({ queue, ops: ['consume'] })).ok('GET', `${V1}/consumer-groups?queue=${queue}`);
        assert.deepEqual(groups.map(({ name }) => name), ['hook']);
    });

    it("sees no other queue on its queue's page", async () => {
        const [queue, reader] = [unique(), unique()];
        await admin.push({ queue });
        await admin.ok('POST', `${V1}/configure`, { queue: reader, options: { from: [queue] } });
        const page = async (who) => JSON.stringify(await who.ok('GET', `${V1}/resources/queues/${queue}`));
        assert.ok((await page(await withClaims(c, { queues: [queue, reader] }))).includes(reader));
        assert.ok(!(await page(await granted(consume(queue), { queue: reader, ops: ['produce'] }))).includes(reader));
    });

    it('ends its polls with a heartbeat, and defines only the queues of its queues claim', async () => {
        const [own, queue, id] = [unique(), unique(), unique()];
        const who = await withClaims(c, { queues: [own], grants: [consume(queue)] });
        const define = (queues) => who.send('POST', `${V1}/workers/${id}/definitions`, { queues });
        assertDenied(await define({ [queue]: {} }));
        assert.ok((await define({ [own]: { options: { from: [queue] } } })).status >= 400);
        assert.equal((await define({ [own]: {} })).status, 200);
        assert.deepEqual((await who.ok('POST', `${V1}/workers/${id}`, beat(own))).define, []);
        let poll;
        void who.send('GET', `${V1}/pop/queue/${own}?wait=true&timeout=600000&workerId=${id}`).then((answer) => poll = answer);
        await until(async () => await who.ok('POST', `${V1}/workers/${id}`, beat(own, '', { state: 'stopping' })) && poll, 'the poll ends', 15000);
        assert.equal(poll.status, 204);
    });
});
