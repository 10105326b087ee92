// The public names of queen-jobs.
export { PermanentError, QueenError } from './errors.mjs';
export { FakeJobs } from './fake.mjs';
export { Jobs } from './jobs.mjs';
export { Task } from './task.mjs';

/**
 * @typedef {import('./input.mjs').AddOptions} AddOptions
 * @typedef {import('./input.mjs').Flow} Flow
 * @typedef {import('./jobs.mjs').FlowStatus} FlowStatus
 * @typedef {import('./jobs.mjs').Added} Added
 * @typedef {import('./jobs.mjs').Job} Job
 * @typedef {import('./attempt.mjs').RunningJob} RunningJob
 * @typedef {import('./attempt.mjs').Handlers} Handlers
 * @typedef {import('./queues.mjs').QueueOptions} QueueOptions
 * @typedef {import('./task_handlers.mjs').Worker} Worker
 * @typedef {import('./task_handlers.mjs').WorkOptions} WorkOptions
 * @typedef {import('./task_handlers.mjs').Around} Around
 * @typedef {import('./task_handlers.mjs').TaskHandler} TaskHandler
 * @typedef {import('./task.mjs').TaskAddOptions} TaskAddOptions
 * @typedef {import('./database.mjs').Transaction} Transaction
 * @typedef {import('./fake_run.mjs').Fake} Fake
 */

/**
 * @template [Input=unknown]
 * @template [Output=Input]
 * @typedef {import('./task_options.mjs').TaskOptions<Input, Output>} TaskOptions
 */

/**
 * @template [Payload=unknown]
 * @typedef {import('./task.mjs').TaskJob<Payload>} TaskJob
 */
