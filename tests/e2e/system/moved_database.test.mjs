// A move by logical replication copies the rows, but not the sequences.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { databaseUrl, psql, startPostgres } from '../../lib/postgres.mjs';
import { Queen } from '../../lib/queen.mjs';
import { queenctl } from '../../lib/queenctl.mjs';

const GROUP = { consumerGroup: 'g', subscriptionMode: 'new' };

describe('a database whose sequences are behind, under a role that owns nothing', () => {
    let server, owner, app, instance, queen, oldVersion;
    const putKey = async () => (await queen.request('PUT', '/api/v1/kv/n/k', { body: '{"value":1,"forever":true}' })).json.version;

    before(async () => {
        server = await startPostgres();
        await server.psql('create role app login');
        [owner, app] = ['queen', 'app'].map((user) => databaseUrl([server], { user }));
        for (const args of [['migrate'], ['grant', 'app']]) assert.equal((await queenctl(owner, args)).code, 0);
        instance = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: app } });
        queen = new Queen(instance);
        for (const queue of ['other', 'q']) {
            await queen.configure(queue);
            await queen.nothing(queue, GROUP);
        }
        await queen.push('q', ['before']);
        await (await queen.take('q', ['before'], GROUP)).complete();
        oldVersion = await putKey();
        await instance.down();
        await psql(owner, "select setval(oid, 1, false) from pg_class where relnamespace = 'queen'::regnamespace and relkind = 'S'");
    });
    after(async () => {
        queen?.close();
        await instance?.stop();
        await server?.remove();
    });

    it('is found by doctor', async () => {
        assert.match((await queenctl(app, ['doctor'])).output, /error.*sequences: queen\.\w*groups\w* is at 0, but \d+ is in use.*queenctl migrate/);
    });

    it('is repaired at the start', async () => {
        assert.match(await instance.up() + instance.log('migrate'), /raised the sequence queen\.\w*groups\w*/);
        await queen.push('q', ['after'], 'new partition');
        await queen.take('q', ['after'], GROUP);
        assert.ok(await putKey() > oldVersion);
        assert.match((await queenctl(app, ['doctor'])).output, /ok.*sequences/);
    });
});
