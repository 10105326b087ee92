// Why the model refuses an ack. It tells two causes apart for which the broker has one text.
import { ERROR_COMMITTED as STALE } from '../queen.mjs';

export { ERROR_LEASE } from '../queen.mjs';
export const ERROR_COMMITTED = 'already committed';
export const ERROR_UNRESOLVABLE = 'unresolvable';

/** A result of the model, as the broker sends it. @type {<T extends {error?: string | null}>(result: T) => T} */
export const asSent = (result) => (result.error === ERROR_COMMITTED || result.error === ERROR_UNRESOLVABLE ? { ...result, error: STALE } : result);
