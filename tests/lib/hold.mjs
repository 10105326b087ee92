// Locks that a test holds in PostgreSQL while it looks at what waits for them.
import { spawn } from 'node:child_process';
import { until } from './queen.mjs';

/* A session that holds what the statement locks, until release(). */
export async function hold(instance, statement) {
    const session = spawn('psql', ['-X', '-q', '-A', '-t', '-v', 'ON_ERROR_STOP=1', '-d', `host='${instance.runDir}/postgres' user=queen dbname=queen`],
        { stdio: ['pipe', 'pipe', 'inherit'] });
    const closed = new Promise((resolve) => session.once('close', resolve));
    session.stdin.write(`begin; ${statement}; select 'held';\n`);
    await new Promise((resolve, reject) => {
        session.stdout.on('data', (d) => String(d).includes('held') && resolve());
        closed.then(() => reject(new Error(`the session ended: ${statement}`)));
    });
    return async () => {
        if (!session.stdin.writableEnded) session.stdin.end('rollback;\n');
        await closed;
    };
}

/* How many statements wait for a lock in PostgreSQL. */
export const countBlocked = async (instance) => Number(await instance.psql(
    "select count(*) from pg_stat_activity where wait_event_type = 'Lock' and application_name like 'queen-%'"));

export const blocked = (instance, count) => until(async () => await countBlocked(instance) >= count, `${count} statements are blocked`);
