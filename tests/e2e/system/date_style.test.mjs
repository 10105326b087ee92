// Bookmarks keep times as text, and PostgreSQL cannot read its own output in every date style.
import { it } from 'node:test';
import { startInstance } from '../../lib/instance.mjs';
import { databaseUrl, startPostgres } from '../../lib/postgres.mjs';
import { Queen } from '../../lib/queen.mjs';

it('a database with the DateStyle "SQL, YMD" delivers a delayed message from SQL', async (t) => {
    const server = await startPostgres();
    let instance = null, queen = null;
    t.after(async () => {
        queen?.close();
        await instance?.stop();
        await server.remove();
    });
    await server.psql('create database shop');
    await server.psql("alter database shop set datestyle = 'SQL, YMD'");
    instance = await startInstance({ workers: 1, env: { QUEEN_DATABASE_URL: databaseUrl([server], { database: 'shop' }) } });
    queen = new Queen(instance);
    await instance.psql(`select queen.add('q', '1', '{"transactionId": "a", "delaySeconds": 0.1}')`);
    await queen.take('q', ['a'], {}, { waitMs: 30000 });
});
