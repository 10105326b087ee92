// docs/migration.md: its steps lose no message, and the broker differs as it says.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { readPage } from '../../lib/markdown.mjs';
import { firstSettings, linesOf, MIGRATION_PAGE } from '../../lib/migration_page.mjs';
import { assertError, unique, useQueen, UUID } from '../../lib/queen.mjs';
import { SECRET, sign } from '../../lib/tokens.mjs';
import { finish } from '../ctl/program.mjs';

const ADDRESS = 'http://127.0.0.1:6632';

describe("a broker with the settings of the page's first step", () => {
    const c = useQueen({ workers: 1, defaultPause: true, env: firstSettings() });

    it('keeps the early messages only for groups that have popped, and for consumers without a group', async () => {
        await c.queen.configure('orders');
        const [command] = linesOf('sh');
        assert.ok(command.includes(ADDRESS), command);
        await finish(c, ['-c', command.replace(ADDRESS, c.instance.url)], { program: 'sh' });
        await c.queen.push('orders', ['early'], 'new partition');
        await c.queen.take('orders', ['early'], { consumerGroup: 'billing' });
        await c.queen.take('orders', ['early']);
        await c.queen.nothing('orders', { consumerGroup: 'forgotten' });
    });

    it('does the same for a group that pops by namespace', async () => {
        const namespace = unique(), queue = `${namespace}.orders`, pop = (consumerGroup) => c.queen.popDiscover({ namespace, consumerGroup });
        await c.queen.configure(queue);
        assert.equal((await pop('billing')).status, 204);
        await c.queen.push(queue, ['early']);
        assert.deepEqual([(await pop('billing')).status, (await pop('forgotten')).status], [200, 204]);
    });

    it('answers the missing routes with the status in the table', async () => {
        const cells = [...readPage(MIGRATION_PAGE).matchAll(/\| (40[45]) for (`\/[^|]+)/g)];
        assert.equal(cells.length, readPage(MIGRATION_PAGE).match(/^\|.*\b40[45]\b.* for `\//gm).length, 'every row with a route is tried');
        for (const [, status, routes] of cells) {
            for (const [, route] of routes.matchAll(/`(\S+)`/g)) {
                const answer = await c.queen.get(route.replace('*', 'any'));
                assert.equal(answer.status, Number(status), route);
                if (answer.status === 404) assert.equal(answer.json.code, 'no_such_route', route);
            }
        }
    });

    it('starts autopilot with one partition, whose id is a UUID', async () => {
        const queue = unique();
        for (const partition of ['a', 'b', 'c']) await c.queen.push(queue, ['m'], partition);
        const batch = await c.queen.take(queue, ['m'], { consumerGroup: 'g', subscriptionMode: 'all', autopilot: true });
        assert.equal(batch.json.autopilot.partitions, 1);
        assert.match(batch.messages[0].partitionId, UUID);
    });

    it('limits a transaction id to 1,024 bytes', async () => {
        const queue = unique(), longest = 'é'.repeat(512);
        await c.queen.push(queue, [longest]);
        assertError(await c.queen.pushItems([{ queue, transactionId: `${longest}x`, payload: 1 }]), 400, /transactionId.*1,?024/);
    });
});

describe('a broker with authentication', () => {
    const c = useQueen({ workers: 1, env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET } });
    const pop = async (queue, headers) => (await c.queen.pop(queue, {}, { headers })).status;
    const bearer = async (claims) => ({ Authorization: `Bearer ${await sign({ sub: 'app', role: 'read-write', ...claims })}` });

    it('takes no API key', async () => {
        assert.deepEqual([await pop('orders', { Authorization: 'Bearer an-api-key' }), await pop('orders', { 'X-Api-Key': 'an-api-key' })], [401, 401]);
    });

    it('confines a caller by the claim of its token, and refuses an unreadable X-Queen-Scope', async () => {
        const confined = await bearer({ queues: ['orders'] });
        assert.deepEqual([await pop('orders', confined), await pop('other', confined)], [204, 403]);
        assert.equal(await pop('other', { ...await bearer(), 'X-Queen-Scope': 'orders' }), 403);
    });
});
