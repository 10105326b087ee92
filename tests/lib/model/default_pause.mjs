// Walks with the default retryDelay. The models count in half hours, so to them a pause of a second is none. The walk waits for its end.
import { lastShortPauseEnd } from '../internals/pauses.mjs';
import { sleep } from '../wait.mjs';

const DEFAULT_PAUSE_MS = 1000;
export const PAUSED_BY_DEFAULT = 'retry: the default pause';

/**
 * A null asks the broker for the default, and is 0 in the models' arithmetic.
 * @param {{hasDefaultPause?: boolean}} walk
 * @param {Record<string, unknown>} options
 */
export const optionsOf = ({ hasDefaultPause }, options) => (hasDefaultPause ? { ...options, retryDelay: null, retryBackoff: 1 } : options);

/**
 * @param {import('./tenant.mjs').Tenant} t
 * @param {number} sentAt the time of a request with a nack, by Date.now()
 */
export async function outwaitPauses(t, sentAt) {
    const end = await lastShortPauseEnd(t.walk.hosts[0].instance, t.queue);
    if (end >= sentAt + DEFAULT_PAUSE_MS) t.model.saw(PAUSED_BY_DEFAULT);
    while (Date.now() <= end) await sleep(end + 1 - Date.now()); // the pause
}
