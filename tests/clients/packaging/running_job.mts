// Only compiled: the ways in which programs use RunningJob.
import { type Handlers, Jobs, type RunningJob, type Transaction } from 'queen-jobs';

// A unit test calls a handler with a job that has only these fields.
const plainJob: RunningJob = {
    id: 'a',
    queue: 'mail',
    attempt: 1,
    lastAttempt: false,
    signal: new AbortController().signal,
    progress: async () => {},
    postpone: () => {
        throw new Error('postponed');
    },
};
const handlers: Handlers = { mail: (_payload, job) => job.attempt };
handlers.mail(null, plainJob);

// A program sets and reads the other fields, without a check for undefined.
export const fullJob: RunningJob = { ...plainJob, payload: 1, headers: {}, once: async () => true };

export async function charge(job: RunningJob, tx: Transaction) {
    const values: string[] = Object.values(job.headers);
    const isRepeat = await job.once(tx).then((isFirst) => !isFirst);
    // @ts-expect-error
    await job.once('not a transaction');
    // @ts-expect-error
    job.headers.tenant satisfies number;
    return { values, isRepeat };
}

const tenantOf = (job: { headers: Record<string, string> }) => job.headers.tenant;
new Jobs().define('mail').handle((_payload, job) => tenantOf(job));
new Jobs().work({ mail: (_payload, job) => tenantOf(job) });
new Jobs().work([], { around: (job) => tenantOf(job), onError: (_error, job) => tenantOf(job) });
new Jobs().work(handlers, { onError: (_error, job: RunningJob) => job.id });
