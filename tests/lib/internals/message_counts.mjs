// The counters of queues and groups.

/* Brings them up to date, as the keeper does every five seconds. */
export const measureCounts = (instance) => instance.psql(`
    select pg_advisory_xact_lock(hashtextextended('queen.message_counts', 42));
    set local jit = off;
    delete from queen.stats where topic = 'counts';
    select queen.message_counts_measure_v1()`);
