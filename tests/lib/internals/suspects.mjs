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
        set expiries.reprieve.deadline = (expiries).reprieve.deadline ${back},
            expiries.reprieve.waits_until = (expiries).reprieve.waits_until ${back}
        where partition_id in ${partitions} and (expiries).reprieve.deadline is not null;
        update queen.log_jobs
        set reprieve.deadline = (reprieve).deadline ${back}, due_at = due_at ${back}
        where partition_id in ${partitions} and (reprieve).deadline is not null;
        update queen.log_consumers set jobs_floor = jobs_floor ${back} where partition_id in ${partitions};
        update queen.log_groups set turn_sought_at = turn_sought_at ${back}, turn_line_ends_at = turn_line_ends_at ${back}
        where queue_id in (select queue_id from queen.log_catalog where id in ${partitions});
        ${UNSHELVE}`);
}

/**
 * Lets time pass for a queue's open leases, which keep their length.
 * @param {import('../instance.mjs').Instance} instance
 * @param {string} queue
 * @param {number} seconds
 */
export function ageWholeLeases(instance, queue, seconds) {
    const back = `- interval '${seconds} s'`;
    const partitions = partitionsOf(queue);
    return instance.psql(`
        update queen.log_consumers
        set lease_acquired_at = lease_acquired_at ${back}, lease_expires_at = lease_expires_at ${back},
            renewed_at = renewed_at ${back}, jobs_floor = jobs_floor ${back}
        where partition_id in ${partitions};
        update queen.log_jobs
        set leased_at = leased_at ${back}, due_at = due_at ${back}, renewed_at = renewed_at ${back}
        where partition_id in ${partitions} and leased_at is not null;
        ${UNSHELVE}`);
}

/**
 * Gives every suspect its turn at once, for a test that cannot follow the real clock.
 * @param {import('../instance.mjs').Instance} instance
 */
export const skipTurns = (instance) => patchFunction(instance, 'suspect_turn_v1', /if p_now >= p_reprieve\.deadline then/, () => 'if true then');
