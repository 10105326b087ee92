// A host that reaches another instance's private database through PgBouncer.
import { startInstance } from './instance.mjs';
import { startPgRelay } from './pg_relay.mjs';
import { databaseUrl, startPgBouncer } from './postgres.mjs';
import { Queen } from './queen.mjs';

/** Resolves to the host's client, and the function that stops it with its pooler. */
export async function startPooledHost(instance, mode, env, workers = 1) {
    const relay = await startPgRelay(`${instance.runDir}/postgres/.s.PGSQL.5432`);
    const pooler = await startPgBouncer(relay, mode, { server_tls_sslmode: 'disable' });
    const QUEEN_DATABASE_URL = databaseUrl([pooler], { database: 'queen' });
    const defaultPause = instance.env.QUEEN_DEFAULT_RETRY_DELAY === undefined;
    const queen = new Queen(await startInstance({ workers, defaultPause, env: { ...env, QUEEN_DATABASE_URL } }));
    async function stop() {
        queen.close();
        await queen.instance.stop();
        await pooler.remove();
        await relay.close();
    }
    return { queen, stop };
}
