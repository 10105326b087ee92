// Lets a test see a retry at once, without configuring each queue that its pushes create.
import { patchFunction } from './patches.mjs';

/** A queue whose retry options are all at their defaults then does not pause. Every other pause stays, also that of a job queue.
 * @param {{psql: (sql: string) => Promise<string>}} server */
export const skipDefaultPause = (server) => patchFunction(server, 'retry_pause_v1', /(select|:=) interval '1 millisecond'/, (text) => {
    const options = text.startsWith('select') ? 'p_queue' : 'v_options'; // 1.2.0 reads them from the queue
    return `${text} * (${options}.retry_delay <> 1000 or ${options}.retry_backoff is not null or ${options}.retry_mode is not distinct from 'later')::int`;
});
