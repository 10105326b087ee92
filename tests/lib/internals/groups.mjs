// Stored consumer groups.
import { STOP_SWEEP, earlier } from './partitions.mjs';
import { literal } from './sql.mjs';

const queueId = (queue) => `(select id from queen.queues where name = ${literal(queue)})`;

export const groupId = (instance, queue, group) =>
    instance.psql(`select id from queen.log_groups where queue_id = ${queueId(queue)} and consumer_group = ${literal(group)}`);

/* Whether the queue's only group is registered with conflation. */
export const groupConflates = async (instance, queue) =>
    await instance.psql(`select conflation from queen.consumer_groups_metadata where queue_id = ${queueId(queue)}`) === 't';

/* Forgets how much of their limits the queue's groups have used. */
export const deleteGroupUsage = (instance, queue) => instance.psql(`delete from queen.group_usage where queue_id = ${queueId(queue)}`);

/* Statements that read the usage of limits fail until the result is called. */
export async function hideGroupUsage(instance) {
    await instance.psql('alter table queen.group_usage rename to unreadable');
    return () => instance.psql('alter table queen.unreadable rename to group_usage');
}

/* Moves the queue's messages, and all that the group has done, back by `interval`. A group with a backlog is then idle. */
export function ageGroup(instance, queue, group, interval = '2 hours') {
    const back = (...columns) => earlier(interval, ...columns);
    const id = queueId(queue);
    const partitions = `(select id from queen.log_catalog where queue_id = ${id})`;
    const ofGroup = `consumer_group = ${literal(group)}`;
    // The lock keeps the keeper's sweep from counting the old times meanwhile.
    return instance.psql(`
        ${STOP_SWEEP};
        update queen.log_partitions set ${back('last_created_at', 'oldest_live_at')} where id in ${partitions};
        update queen.log_segments set ${back('created_at')} where partition_id in ${partitions};
        update queen.log_consumers set ${back('lease_acquired_at', 'lease_expires_at', 'released_at')} where partition_id in ${partitions} and ${ofGroup};
        update queen.consumer_groups_metadata set ${back('created_at')} where queue_id = ${id} and ${ofGroup};
        update queen.log_totals set ${back('active_at')}
        where queue_id = ${id} and group_id = (select id from queen.log_groups where queue_id = ${id} and ${ofGroup})`);
}

/* The registration of this group, for beforeWrites(). */
export const groupWrite = (group) => ({ table: 'consumer_groups_metadata', condition: `new.consumer_group = ${literal(group)}`, event: 'insert' });
