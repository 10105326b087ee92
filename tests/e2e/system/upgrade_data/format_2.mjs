// The kinds of data that format 2 was the first to store.
import assert from 'node:assert/strict';
import { ephemeral } from '../../../lib/ephemeral.mjs';
import { assertKept, assertPushed, ATTRIBUTES, deadLetters, get, IDS, items, lock, PAYLOADS, post, queen, take, TENANT } from './client.mjs';

export const FORMAT_2 = {
    async 'grants on queen.push and queen.push_as'() {
        const sql = (text) => queen.instance.psql(text);
        await sql('create role shop; grant usage on schema queen to shop; grant execute on function queen.push, queen.push_as to shop');
        await sql("create function public.notify_shop() returns uuid return queen.push('wrapped', 'p', '1'::text, 't0')");
        await sql(`create function public.notify_tenant() returns uuid return queen.push_as('${TENANT.headers['X-Queen-Tenant']}', 'wrapped', 'p', '1'::text)`);
        return async () => {
            for (const [own, pushing] of [['notify_shop', 'push'], ['notify_tenant', 'push_as']]) {
                await sql(`revoke execute on function queen.${pushing} from shop`);
                await assert.rejects(sql(`set role shop; select public.${own}()`), new RegExp(`permission denied for function ${pushing}\\b`));
                await sql(`grant execute on function queen.${pushing} to shop; set role shop; select public.${own}()`);
            }
            await take('wrapped', ['t0']);
            assert.equal((await get('/api/v1/pop/queue/wrapped?wait=true', TENANT)).messages.length, 1);
            // Only releases before 0.4.0 leave the last two.
            await sql('drop function if exists public.notify_shop, public.notify_tenant, queen.push_without_delay, queen.push_as_without_delay');
            await sql(`set role shop; select queen.push('granted', 'p', '1', 't0'), queen.push_as('${TENANT.headers['X-Queen-Tenant']}', 'granted', 'p', '1')`);
            await take('granted', ['t0']);
        };
    },

    async 'tenants'() {
        const pushed = await post('/api/v1/push', { items: items('private') }, TENANT);
        await post('/api/v1/kv', [{ op: 'put', ns: 'n', key: 'private', value: 1, forever: true }], TENANT);
        return async () => {
            await queen.nothing('private');
            assert.equal((await queen.get('/api/v1/kv/n/private')).json.found, false);
            assertPushed(await get('/api/v1/pop/queue/private', TENANT), pushed);
            assert.equal((await get('/api/v1/kv/n/private', TENANT)).value, 1);
        };
    },

    async 'headers and encrypted payloads, also of dead letters'() {
        await queen.configure('secret', { encryptionEnabled: true });
        const pushed = await post('/api/v1/push', { items: items('secret', 'p', ATTRIBUTES) });
        await (await take('secret', ['t0'], { consumerGroup: 'g' })).ack([['t0', 'dlq']]);
        return async () => {
            const batch = await take('secret', IDS);
            assertPushed(batch, pushed);
            assertKept(batch.messages, IDS.map(() => ATTRIBUTES));
            assertKept(await deadLetters('secret'), [{ ...ATTRIBUTES, data: PAYLOADS[0], isEncrypted: true }]);
        };
    },

    async 'ephemeral queues'() {
        const inbox = ephemeral(queen);
        await inbox.configure({ maxLength: 7 });
        await inbox.push([1, 2, 3]);
        assert.deepEqual(await inbox.take({ group: 'g', batch: 1 }), [1]);
        return async () => {
            assert.equal((await inbox.listed()).options.maxLength, 7);
            assert.deepEqual(await inbox.take({ group: 'g' }), [2, 3]);
        };
    },

    async 'locks and semaphores'() {
        const acquire = (name, owner, limit) => lock({ op: 'acquire', name, owner, limit, ttlSeconds: 3600 });
        const held = await acquire('lock', 'a');
        const permits = [await acquire('semaphore', 'a', 2), await acquire('semaphore', 'b', 2)];
        return async () => {
            assert.equal((await acquire('lock', 'b')).acquired, false);
            const renewed = await lock({ op: 'renew', name: 'lock', owner: 'a', token: held.token, ttlSeconds: 3600 });
            assert.equal((await lock({ op: 'release', name: 'lock', token: renewed.token })).released, true);
            assert.ok((await acquire('lock', 'b')).token > held.token);
            assert.equal((await acquire('semaphore', 'c', 2)).acquired, false);
            for (const { slot, token } of permits) assert.equal((await lock({ op: 'release', name: 'semaphore', slot, token })).released, true);
            assert.equal((await acquire('semaphore', 'c', 2)).acquired, true);
        };
    },

    async 'positions'() {
        await queen.push('moved', IDS);
        await post('/api/v1/transaction', { positions: [{ queue: 'moved', consumerGroup: 'reader', offset: 1, metadata: 'file 7' }] });
        return async () => {
            assert.equal((await get('/api/v1/consumer-groups/reader')).moved.partitions[0].metadata, 'file 7');
            await take('moved', ['t1', 't2'], { consumerGroup: 'reader' });
        };
    },

    async 'a retry pause and the retries used'() {
        const configured = await queen.configure('paused', { enforce: ['retryDelay'], retryDelay: 3600000, retryLimit: 1, retryScope: 'message', maxDeliveries: 9 });
        await queen.push('paused', ['t0']);
        const batch = await take('paused', ['t0']);
        await batch.ack([['t0', 'failed']]);
        return async () => {
            await queen.nothing('paused');
            await queen.instance.psql(`update queen.log_consumers set released_at = now() where partition_id = '${batch.partitionId}'`);
            assertKept(await queen.configure('paused'), configured);
            const again = await take('paused', ['t0']);
            assert.equal(again.messages[0].deliveryAttempt, 2);
            assertKept(await again.ack([['t0', 'failed']]), [{ dlq: true }]);
        };
    },
};
