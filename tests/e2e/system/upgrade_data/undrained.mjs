// What is written during push maintenance, which keeps it out of the log.
import { assertKept, assertPushed, ATTRIBUTES, get, IDS, items, post, queen, take, TENANT } from './client.mjs';

export const UNDRAINED = {
    async 'an undrained spool'() {
        const pushed = await post('/api/v1/push', { items: items('spooled') });
        return async () => assertPushed(await take('spooled', IDS), pushed);
    },
};

export const SECOND_RELEASE_UNDRAINED = {
    async 'spooled messages of a tenant, encrypted and with headers'() {
        await post('/api/v1/configure', { queue: 'spooled', options: { encryptionEnabled: true } }, TENANT);
        const pushed = await post('/api/v1/push', { items: items('spooled', 'p', ATTRIBUTES) }, TENANT);
        return async () => {
            const batch = await get('/api/v1/pop/queue/spooled?wait=true', TENANT);
            assertPushed(batch, pushed);
            assertKept(batch.messages, IDS.map(() => ATTRIBUTES));
        };
    },

    async 'an undrained outbox'() {
        const id = await queen.instance.psql(`select queen.push('outbox', 'p', '{"n":1}', 't0')`);
        return async () => assertKept((await take('outbox', ['t0'])).messages, [{ id, data: { n: 1 } }]);
    },
};

export const NINTH_RELEASE_UNDRAINED = {
    async 'an undrained outbox'() {
        const id = await queen.instance.psql(`select queen.add('outbox', '{"n":1}', '${JSON.stringify({ transactionId: 't0', ...ATTRIBUTES })}')`);
        return async () => assertKept((await take('outbox', ['t0'])).messages, [{ id, data: { n: 1 }, ...ATTRIBUTES }]);
    },
};

export const TENTH_RELEASE_UNDRAINED = {
    async 'the spooled job of a task'() {
        await post('/api/v1/definitions/create', { queues: { 'spooled.task': { options: { retryLimit: 20 } } } });
        const pushed = await post('/api/v1/push', { items: items('spooled.task').slice(0, 1) }, { headers: { 'Queen-Task': 'plain' } });
        return async () => {
            assertPushed(await take('spooled.task', ['t0']), pushed);
            assertKept((await get('/api/v1/resources/queues/spooled.task')).options, { leaseScope: 'message', retryLimit: 20 });
        };
    },
};
