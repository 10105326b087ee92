// queenctl and a group's own options.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unique, useQueen } from '../../lib/queen.mjs';
import { finish } from './program.mjs';

describe("queenctl and a group's options", { concurrency: 4 }, () => {
    const c = useQueen();
    /** @type {(args: string[], options?: object) => ReturnType<typeof finish>} */
    const ctl = (args, options) => finish(c, args, options);

    /** A queue whose group `eu.billing` has a leaseTime of 90 s. */
    async function newQueue() {
        const queue = unique();
        await c.queen.configure(queue, { retryLimit: 5 });
        const { err } = await ctl(['configure', queue, '-g', 'eu.billing', 'leaseTime=1m30s']);
        assert.match(err, /has no group eu.billing yet/);
        return queue;
    }

    it('configure sets and shows them, and marks what is inherited', async () => {
        const queue = await newQueue();
        const group = ['configure', queue, '-g', 'eu.billing'];
        assert.match((await ctl([...group, 'rateLimit=0'])).out, /\nrateLimit +false +- +group\n$/);
        const { out } = await ctl(group);
        assert.match(out, /\nleaseTime +90 +seconds +group\n[^]*\nretryLimit +5 +retries +queue\n/);
        assert.doesNotMatch(out, /maxSize/);
        const ofQueue = await ctl(['configure', queue]);
        assert.match(ofQueue.out, /\nleaseTime +300 +seconds +eu.billing\n/);
        assert.match((await ctl(['lag', queue])).out, /no pop yet, own options/);
        await ctl([...group, 'leaseTime=null']);
        const { ownOptions } = JSON.parse((await ctl([...group, '--json'])).out);
        assert.deepEqual(ownOptions, { rateLimit: false });
    });

    it('configure fails with the cause, and creates no queue', async () => {
        const queue = await newQueue();
        const group = ['configure', queue, '-g', 'eu.billing'];
        const refused = await ctl([...group, 'maxSize=5'], { code: 1 });
        assert.match(refused.err, /maxSize is no option of a group[^\n]*\n$/);
        await ctl(['configure', unique(), '-g', 'g', 'retryLimit=1'], { code: 5 });
        await ctl(['configure', queue, '-g', 'other'], { code: 5 });
        await ctl(['configure', queue, 'protected=true']);
        assert.match((await ctl([...group, 'retryLimit=1'], { code: 1 })).err, /add --override/);
        await ctl([...group, 'retryLimit=1', '--override']);
    });

    it('apply prints their changes, and unsubscribe deletes them', async () => {
        const queue = await newQueue();
        const input = (await ctl(['export', queue])).out.replace('90', '91');
        assert.equal(
            (await ctl(['apply', '-'], { input })).out,
            `~ ${queue}: group eu.billing: leaseTime 90 -> 91\n`,
        );
        const { err } = await ctl(['unsubscribe', queue, '-g', 'eu.billing', '--yes']);
        assert.match(err, /own options are deleted: {"leaseTime":91}/);
        assert.doesNotMatch((await ctl(['export', queue])).out, /groups/);
    });

    it("work leases for its group's leaseTime, also if it has found the group", async () => {
        const queue = await newQueue();
        const progress = `${c.instance.url}/api/v1/consumer-groups/eu.billing/queues/${queue}`;
        for (const naming of [['-g', 'eu.billing'], []]) {
            await c.queen.push(queue, [unique()]);
            const command = ['--until-empty', '--', 'curl', '-sS', progress];
            const { out } = await ctl(['work', queue, ...naming, ...command]);
            const { acquiredAt, expiresAt } = JSON.parse(out).partitions[0].lease;
            assert.equal(Math.round((Date.parse(expiresAt) - Date.parse(acquiredAt)) / 1000), 90);
        }
    });
});
