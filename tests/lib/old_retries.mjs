// The retries that 0.4.0 stores in timers and hidden partitions, and their conversion by queenctl migrate.
import { STOP_SWEEP, isOnWorkList } from './internals/partitions.mjs';
import { countDueRetries } from './internals/released_jobs.mjs';
import { until } from './wait.mjs';

export { groupId } from './internals/groups.mjs';
export { dropPartition } from './internals/partitions.mjs';
export { conversionIsDue, countLeftovers, damageRetries } from './internals/released_jobs.mjs';

/** @typedef {import('./instance.mjs').Instance} Instance */

/** The release that stores them. */
export const RETRY_RELEASE = '3588317c';

/** Waits until the keeper has moved every due retry into its hidden partition. @type {(instance: Instance) => Promise<unknown>} */
export const retriesFired = (instance) => until(async () => await countDueRetries(instance) === 0, 'the due retries are fired');

/** Keeps the conversion before its first step, until the result is called. The server must allow a prepared transaction.
 * @param {Instance} instance */
export async function holdConversion(instance) {
    await instance.psql(`begin; ${STOP_SWEEP}; prepare transaction 'conversion'`);
    return () => instance.psql("rollback prepared 'conversion'");
}

/** Waits until a partition has left the work list. @type {(instance: Instance, name: string) => Promise<unknown>} */
export const partitionRests = (instance, name) => until(async () => !await isOnWorkList(instance, name), `${name} is at rest`);
