// The retries that 0.4.0 stores in timers and hidden partitions, and their conversion by queenctl migrate.
import { hold } from './hold.mjs';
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

/** Keeps the conversion before its first step, until the result is called. @type {(instance: Instance) => ReturnType<typeof hold>} */
export const holdConversion = (instance) => hold(instance, STOP_SWEEP);

/** Waits until a partition has left the work list. @type {(instance: Instance, name: string) => Promise<unknown>} */
export const partitionRests = (instance, name) => until(async () => !await isOnWorkList(instance, name), `${name} is at rest`);
