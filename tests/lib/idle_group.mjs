// Lets time pass for one consumer group, without waiting.

/* Moves the queue's messages, and all that the group has done, back by `interval`. A group with a backlog is then idle. */
export function ageGroup(instance, queue, group, interval = '2 hours') {
    const literal = (text) => `'${text.replaceAll("'", "''")}'`;
    const back = (...columns) => columns.map((column) => `${column} = ${column} - interval '${interval}'`).join(', ');
    const id = `(select id from queen.queues where name = ${literal(queue)})`;
    const partitions = `(select id from queen.log_catalog where queue_id = ${id})`;
    const ofGroup = `consumer_group = ${literal(group)}`;
    // The lock keeps the keeper's sweep from counting the old times meanwhile.
    return instance.psql(`
        select pg_advisory_xact_lock(hashtextextended('queen.log_sweep', 42));
        update queen.log_partitions set ${back('last_created_at', 'oldest_live_at')} where id in ${partitions};
        update queen.log_segments set ${back('created_at')} where partition_id in ${partitions};
        update queen.log_consumers set ${back('lease_acquired_at', 'lease_expires_at', 'released_at')} where partition_id in ${partitions} and ${ofGroup};
        update queen.consumer_groups_metadata set ${back('created_at')} where queue_id = ${id} and ${ofGroup};
        update queen.log_totals set ${back('active_at')}
        where queue_id = ${id} and group_id = (select id from queen.log_groups where queue_id = ${id} and ${ofGroup})`);
}
