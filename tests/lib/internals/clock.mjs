// Lets hours pass by moving the stored times back, and runs the keeper's purges. Sets the clock back by moving them forward.
import { literal } from './sql.mjs';

export const PURGES = [
    'log_txns_purge_v1(100, 10000)',
    'log_retention_expired_v1(100, 1000)',
    'log_retention_completed_v1(1000, 1000)',
    'jobs_purge_v1(10000)',
    'job_copies_expire_v1(10000)',
    'log_old_txns_purge_v1(10000, 900)',
    'log_passed_purge_v1(1000, 3600)',
    'request_outcomes_purge_v1(10000, 900)',
];
const STATISTICS_TABLES = 'metrics|stats|queue_usage|backlog|parked'; // the hosts write these at any moment
const TIMES_IN_JSON = 'flow_jobs.replays'; // an object with a time for each group

/* With these settings, the keeper deletes no messages between two calls of passHours(). */
export const CLOCK_SETTINGS = { RETENTION_INTERVAL: '86400000', QUEEN_PARTITION_CLEANUP_ENABLED: 'false', QUEEN_REQUEST_ID_WINDOW_S: '3600' };

// A step must change no answer. The hours that pass between two steps get twice its length added, so that it undoes no wait that has ended.
const STEP_SECONDS = 20;
// These follow the clock by design. A lease that an admin has ended would be live again, and ticks would get other ids.
const NOT_STEPPED = '^schedules\\.|\\.lease_expires_at$';

/* A query for the statements that make the stored times older, except in the columns whose `table.column` matches `except`. amount: an SQL expression. */
export const agingStatements = (amount, except = '^$') => `
    select format('update %s set %s', c.oid::regclass,
                  string_agg(format(case when a.atttypid = 'jsonb'::regtype
                                         then '%1$I = (select jsonb_object_agg(key, value::timestamptz - %2$s) from jsonb_each_text(%1$I))'
                                         when a.attndims = 0 then '%1$I = %1$I - %2$s'
                                         else '%1$I = array(select t - %2$s from unnest(%1$I) as t)' end,
                                    a.attname, ${literal(amount)}), ', '))
    from pg_class c join pg_attribute a on a.attrelid = c.oid
    where c.relnamespace = 'queen'::regnamespace and c.relkind = 'r' and c.relname !~ '${STATISTICS_TABLES}'
      and (a.atttypid in ('timestamptz'::regtype, 'timestamptz[]'::regtype) or c.relname || '.' || a.attname = '${TIMES_IN_JSON}')
      and a.attgenerated = ''
      and c.relname || '.' || a.attname !~ '${except}'
    group by c.oid`;

/* A block that runs them. */
const age = (interval, except) => `
        declare
            v_shift text;
        begin
            for v_shift in ${agingStatements(`interval '${interval}'`, except)}
            loop
                execute v_shift;
            end loop;
        end;`;

/* No request may be under way, and the keeper's tasks must wait:
 * - the roll-up of the metrics and the purge of a deleted partition take their rows in another order;
 * - the hash purge, called here, does nothing while a keeper holds its lock;
 * - every update of log_work needs the lock of log_sweep_turn_v1;
 * - a release of held jobs must not see two times. */
const alone = (instance, statements) => instance.psql(`do $$
        begin
            perform pg_advisory_xact_lock(hashtextextended('queen.queue_metrics', 42));
            perform from queen.log_deleted_partitions for update;
            perform pg_advisory_xact_lock(hashtextextended('queen.log_txns_purge', 42));
            perform pg_advisory_xact_lock(hashtextextended('queen.log_sweep', 42));
            perform pg_advisory_xact_lock(hashtextextended('queen.flows_step', 42));
            ${statements.join('\n')}
        end $$`);

/* withSteps: the clock was set back in the round before, or will be in the next. */
export function passHours(instance, hours, withSteps) {
    return alone(instance, [age(`${hours} hours`), ...withSteps ? [age(`${2 * STEP_SECONDS} seconds`, NOT_STEPPED)] : [],
        ...PURGES.map((purge) => `while queen.${purge} > 0 loop end loop;`)]);
}

export const setClockBack = (instance) => alone(instance, [age(`-${STEP_SECONDS} seconds`, NOT_STEPPED)]);
