// Lets a test see a retry at once, without configuring each queue that its pushes create.
import { patchFunction } from './patches.mjs';

/** A queue whose retry options are all at their defaults then does not pause. Every other pause stays, also that of a job queue.
 * @param {{psql: (sql: string) => Promise<string>}} server */
export const skipDefaultPause = (server) => patchFunction(server, 'retry_pause_v1', /v_pause := interval '1 millisecond'/, (text) => `${text}
    * (v_options.retry_delay <> 1000 or v_options.retry_backoff is not null or v_options.retry_mode is not distinct from 'later')::int`);
