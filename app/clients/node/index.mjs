// The public names of queen-jobs.
export { PermanentError, QueenError } from './errors.mjs';
export { FakeJobs } from './fake.mjs';
export { Jobs } from './jobs.mjs';

/**
 * @typedef {import('./input.mjs').AddOptions} AddOptions
 * @typedef {import('./input.mjs').Flow} Flow
 * @typedef {import('./jobs.mjs').FlowStatus} FlowStatus
 * @typedef {import('./jobs.mjs').Added} Added
 * @typedef {import('./jobs.mjs').Job} Job
 * @typedef {import('./attempt.mjs').RunningJob} RunningJob
 * @typedef {import('./attempt.mjs').Handlers} Handlers
 * @typedef {import('./queues.mjs').QueueOptions} QueueOptions
 * @typedef {import('./worker.mjs').Worker} Worker
 * @typedef {import('./worker.mjs').WorkOptions} WorkOptions
 */
