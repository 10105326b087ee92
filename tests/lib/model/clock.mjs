// Lets hours pass by moving the stored times back, and runs the keeper's purges.
// No other file of the model test knows the database.

const PURGES = [
    'log_txns_purge_v1(100, 10000)',
    'log_retention_expired_v1(100, 1000)',
    'log_retention_completed_v1(1000, 1000)',
    'log_old_txns_purge_v1(10000, 900)',
    'log_passed_purge_v1(1000, 3600)',
    'request_outcomes_purge_v1(10000, 900)',
];
const STATISTICS_TABLES = 'metrics|stats|queue_usage|backlog'; // the keeper writes these at any moment

/* With these settings, the keeper deletes no messages between two calls of passHours(). */
export const CLOCK_SETTINGS = { RETENTION_INTERVAL: '86400000', QUEEN_PARTITION_CLEANUP_ENABLED: 'false', QUEEN_REQUEST_ID_WINDOW_S: '3600' };

/* No request may be under way. The advisory lock is the hash purge's, which does nothing while a keeper holds it. */
export function passHours(instance, hours) {
    return instance.psql(`do $$
        declare
            v_shift text;
        begin
            perform pg_advisory_xact_lock(hashtextextended('queen.log_txns_purge', 42));
            for v_shift in
                select format('update %s set %s', c.oid::regclass,
                              string_agg(format(case when a.attndims = 0 then '%1$I = %1$I - %2$s'
                                                     else '%1$I = array(select t - %2$s from unnest(%1$I) as t)' end,
                                                a.attname, 'interval ''${hours} hours'''), ', '))
                from pg_class c join pg_attribute a on a.attrelid = c.oid
                where c.relnamespace = 'queen'::regnamespace and c.relkind = 'r' and c.relname !~ '${STATISTICS_TABLES}'
                  and a.atttypid in ('timestamptz'::regtype, 'timestamptz[]'::regtype) and a.attgenerated = ''
                group by c.oid
            loop
                execute v_shift;
            end loop;
            ${PURGES.map((purge) => `while queen.${purge} > 0 loop end loop;`).join('\n')}
        end $$`);
}
