// Faults in what hosts learn about queues from the database.
import { BODY_BEGIN, patchFunction } from './patches.mjs';
import { literal } from './sql.mjs';
import { WRITES, beforeWrites } from './write_hooks.mjs';

const COLUMNS = { namespace: 'namespace', paused: 'paused', maxWaitTimeSeconds: 'max_wait_time_seconds' };
const PREFIXES = { readyPartitions: 'log_pop_ready_v', queueLoad: 'queue_load', limitedQueues: 'queues_limited', push: 'log_push_multi_v' };

/* Changes options of COLUMNS, and tells no host. */
export const storeOptions = (instance, queue, options) => instance.psql(
    `update queen.queues set ${Object.entries(options).map(([name, value]) => `${COLUMNS[name]} = ${literal(value)}`)} where name = ${literal(queue)}`);

/* What a call of configure leaves if its worker dies after the commit. */
export const configureAndDie = (instance, queue, options) =>
    instance.psql(`select from queen.configure_v2(${literal(queue)}, ${literal(JSON.stringify({ options }))}, false)`);

/* A question of PREFIXES fails until the result is called. */
export async function hideFunctions(instance, question) {
    const rename = (prefix, name) => instance.psql(`do $$ declare f record; begin
        for f in select oid::regprocedure as signature, proname from pg_proc where starts_with(proname, '${prefix}') loop
            execute format('alter function %s rename to %I', f.signature, ${name});
        end loop;
        assert found; end $$`);
    await rename(PREFIXES[question], "'away_' || f.proname");
    return () => rename(`away_${PREFIXES[question]}`, 'substr(f.proname, 6)');
}

/* Polls for the option spread sleep while this advisory lock is held. Those that begin after a call of the result do not. */
export const stallSpreadPolls = (instance, lock) => patchFunction(instance, 'queues_spread_v1', BODY_BEGIN,
    () => `begin while not pg_try_advisory_xact_lock_shared(${lock}) loop perform pg_sleep(0.05); end loop;`);

/* Until the result is called, each append takes a while and raises the queue's maxSize by one. */
export const makeRoomSlowly = (instance, queue) =>
    beforeWrites(instance, [WRITES.segment], `perform pg_sleep(0.05); update queen.queues set max_size = max_size + 1 where name = ${literal(queue)}`);

/* Makes the last report of `host` so much older, in the database of `instance`. */
export const ageHostReport = (instance, host, interval) => instance.psql(
    `update queen.metrics_last set taken_at = taken_at - ${literal(interval)}::interval where instance = ${literal(host.runDir)}`);

/* Blocks a subject of the default tenant, which the route refuses without tokens. */
export const storeBlock = (instance, sub, reason) => instance.psql(
    `select queen.block_put_v1(queen.tenant_default_v1()::uuid, ${literal(sub)}, 3600, ${literal(reason)}, ${literal(sub)})`);
