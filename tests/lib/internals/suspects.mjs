// The messages that wait for their turn after a crash.
import { UNSHELVE } from './cursors.mjs';
import { partitionsOf } from './partitions.mjs';
import { patchFunction } from './patches.mjs';

/**
 * Lets time pass for a queue's waiting suspects, but not for its leases. No poll is woken.
 * @param {import('../instance.mjs').Instance} instance
 * @param {string} queue
 * @param {number} seconds
 */
export function ageTurns(instance, queue, seconds) {
    const back = `- interval '${seconds} s'`;
    const partitions = partitionsOf(queue);
    return instance.psql(`
        update queen.log_consumers
        set expiries.reprieve.waits_since = (expiries).reprieve.waits_since ${back},
            expiries.reprieve.waits_until = (expiries).reprieve.waits_until ${back}
        where partition_id in ${partitions} and (expiries).reprieve.waits_since is not null;
        update queen.log_jobs
        set reprieve.waits_since = (reprieve).waits_since ${back}, due_at = due_at ${back}
        where partition_id in ${partitions} and (reprieve).waits_since is not null;
        update queen.log_consumers set jobs_floor = jobs_floor ${back} where partition_id in ${partitions};
        update queen.log_groups set turn_sought_at = turn_sought_at ${back}, turn_line_ends_at = turn_line_ends_at ${back}
        where queue_id in (select queue_id from queen.log_catalog where id in ${partitions});
        ${UNSHELVE}`);
}

/**
 * Gives every suspect its turn at once, for a test that cannot follow the real clock.
 * @param {import('../instance.mjs').Instance} instance
 */
export const skipTurns = (instance) => patchFunction(instance, 'suspect_turn_v1', /if p_now >= c_deadline then/, () => 'if true then');
