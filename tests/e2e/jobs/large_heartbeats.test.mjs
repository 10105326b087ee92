// The list of workers is bounded in bytes, and the tokens of a tenant share it.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { it } from 'node:test';
import { jobIds } from '../../lib/jobs.mjs';
import { useQueen } from '../../lib/queen.mjs';
import { bearer, SECRET, sign } from '../../lib/tokens.mjs';

const c = useQueen({ workers: 1, env: { JWT_ENABLED: 'true', JWT_SECRET: SECRET, JWT_TENANT_CLAIM: 'tenant' } });
const LARGE = jobIds(1000, 'q'.repeat(500)).map((queue) => ({ queue, consumerGroup: queue }));

async function caller(claims) {
    const token = bearer(await sign({ role: 'read-write', ...claims }));
    return {
        page: (offset = 0) => c.queen.get(`/api/v1/workers?limit=1000&offset=${offset}`, token),
        /* Resolves to the warning. */
        async beat(id, queues) {
            const { status, text, headers } = await c.queen.post(`/api/v1/workers/${id}`, { kind: 'test', host: 'h', queues }, token);
            assert.equal(status, 200, text);
            return headers['queen-warning'];
        },
    };
}

it('a repeated queue and group keeps only its first place', async () => {
    const { beat, page } = await caller({ tenant: randomUUID() });
    await beat('w', Array(333).fill([{ queue: 'b' }, { queue: 'a' }, { queue: 'b', consumerGroup: 'g' }]).flat());
    const [{ queues, consumerGroups }] = (await page()).json.workers;
    assert.deepEqual([queues, consumerGroups], [['b', 'a', 'b'], [null, null, 'g']]);
});

it('large heartbeats fill neither the database nor a page, and displace nobody else', async () => {
    const tenant = randomUUID(), [greedy, other] = await Promise.all(['greedy', 'other'].map((sub) => caller({ tenant, sub })));
    await greedy.beat('small', [{ queue: 'q' }]);
    for (const id of jobIds(10)) await greedy.beat(id, LARGE);
    assert.match(await greedy.beat('surplus', LARGE), /not listed.*32 MiB/);
    assert.equal(await other.beat('other', LARGE), undefined);
    const listed = [];
    for (let total = 1; listed.length < total;) {
        const { text, json } = await other.page(listed.length);
        assert.ok(text.length < 4 << 20, `a page has ${text.length} bytes`);
        listed.push(...json.workers.map(({ id }) => id));
        total = json.total;
    }
    assert.deepEqual(listed.sort(), [...jobIds(listed.length - 2), 'other', 'small']);
    assert.ok(listed.length > 4, `only ${listed} are left`);
});
