// The public names of queen-jobs.
export { PermanentError, QueenError } from './errors.mjs';
export { FakeJobs } from './fake.mjs';
export { Jobs } from './jobs.mjs';
export { Task } from './task.mjs';

/**
 * @typedef {import('./types.mjs').AddOptions} AddOptions
 * @typedef {import('./types.mjs').Flow} Flow
 * @typedef {import('./types.mjs').FlowStatus} FlowStatus
 * @typedef {import('./types.mjs').Added} Added
 * @typedef {import('./types.mjs').Job} Job
 * @typedef {import('./types.mjs').RunningJob} RunningJob
 * @typedef {import('./types.mjs').Handlers} Handlers
 * @typedef {import('./queues.mjs').QueueOptions} QueueOptions
 * @typedef {import('./task_handlers.mjs').Worker} Worker
 * @typedef {import('./task_handlers.mjs').WorkOptions} WorkOptions
 * @typedef {import('./task_handlers.mjs').Around} Around
 * @typedef {import('./task_handlers.mjs').TaskHandler} TaskHandler
 * @typedef {import('./task.mjs').TaskAddOptions} TaskAddOptions
 * @typedef {import('./types.mjs').Transaction} Transaction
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
