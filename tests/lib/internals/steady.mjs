// Takes chance and timing out of a database, so that equal requests get equal answers from two brokers.
// It must work on the latest release too.
import { agingStatements, PURGES } from './clock.mjs';
import { patchFunction } from './patches.mjs';
import { literal } from './sql.mjs';
import { storeSwitch } from './switches.mjs';

export const STEADY_SETTINGS = {
    // The keeper deletes nothing by itself.
    RETENTION_INTERVAL: '86400000',
    QUEEN_PARTITION_CLEANUP_ENABLED: 'false',
    // The ready board forgets nothing during a short program.
    QUEEN_FALLBACK_POLL_MS: '60000',
    // The statements of one request do not race.
    QUEEN_PUSH_CONNECTIONS: '1',
    QUEEN_ACK_CONNECTIONS: '1',
};

const lock = (name) => `perform pg_advisory_xact_lock(hashtextextended('queen.${name}', 42));`;
const switchTimers = (enabled) => `update queen.system_state set value = '{"enabled":${enabled}}' where key = 'timers_fire_enabled';`;

// Partitions that became ready together are served in the order of their ids, so the ids must rise.
const RISING_ID = `
    create sequence steady.ids;
    create function steady.rising_id() returns uuid language sql as $$
        select (lpad(to_hex(nextval('steady.ids')), 8, '0') || substr(gen_random_uuid()::text, 9))::uuid $$;
    alter table queen.log_partitions alter id set default steady.rising_id();`;

// Timers are switched on only within this transaction, so the keeper never fires one. A flow's job can take several steps.
const FIRE = `
    create function steady.fire() returns void language plpgsql as $$
    declare
        v_idle int := 0;
    begin
        if not exists (select from queen.flow_jobs) and not exists (select from queen.log_timers where visible_at <= now()) then
            return;
        end if;
        ${lock('flows_step')}
        ${switchTimers(true)}
        for i in 1 .. 100 loop
            v_idle := case when (select sum(fired) from queen.log_timers_fire_v2(1000, p_ahead_ms => null)) > 0 then 0 else v_idle + 1 end;
            exit when v_idle = 2;
        end loop;
        ${switchTimers(false)}
    end $$;`;

// Unlike passHours() of clock.mjs, a function keeps its plans. The locks are explained there.
const pass = (aging) => `
    create function steady.pass(p_time interval) returns void language plpgsql as $$
    begin
        ${['log_txns_purge', 'log_sweep', 'flows_step'].map(lock).join('\n')}
        ${aging.replaceAll('\n', ';\n')};
        update queen.log_consumers set sizing.leased_at = (sizing).leased_at - p_time, sizing.renew_at = (sizing).renew_at - p_time
        where (sizing).leased_at is not null;
        ${PURGES.map((purge) => `while queen.${purge} > 0 loop end loop;`).join('\n')}
    end $$;`;

/** @param {import('../instance.mjs').Instance} instance */
export async function makeSteady(instance) {
    await storeSwitch(instance, 'timersFire', false);
    await instance.psql(`create schema steady; ${RISING_ID} ${FIRE} ${pass(await instance.psql(agingStatements('p_time')))}`);
    await patchFunction(instance, 'partition_id_new_v1', /gen_random_uuid[^]*gen_random_uuid/,
        (text) => text.replaceAll('gen_random_uuid', 'steady.rising_id'));
    // The pause before a retry has a random part.
    await patchFunction(instance, 'retry_pause_v1', /random\(\)/, () => '0.5::float8');
    // Autopilot widens batches that take less than this time, so every consumer counts as quick.
    await patchFunction(instance, 'batch_seconds_v1', /least\(.*\)/, () => '600::numeric');
}

/**
 * Does for 2.0.0 what QUEEN_DEFAULT_RETRY_DELAY=0 does for this build. A pause of one second would make the real time matter.
 * @param {import('../instance.mjs').Instance} instance
 */
export async function zeroDefaultRetryDelay(instance) {
    await instance.psql('alter table queen.queues alter retry_delay set default 0');
    await patchFunction(instance, 'queue_options_v1', /"default": 1000,/, () => '"default": 0,');
}

/** Fires the timers that are due, and releases the jobs that their flows allow. */
export const FIRE_SQL = 'select steady.fire()';

/** Makes all stored times older, and applies retention. @type {(hours: number) => string} */
export const passSql = (hours) => `select steady.pass(${literal(`${hours} hours`)})`;

/** Deletes a tenant's data, which would make every later passSql() slower. @type {(tenant: string) => string} */
export const deleteTenantSql = (tenant) => `do $$ begin
    while (queen.tenant_delete_step_v2(${literal(tenant)})).deleted > 0 loop end loop;
    while queen.log_deleted_purge_v1(1000, 200) > 0 loop end loop;
    end $$`;
