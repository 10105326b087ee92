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
