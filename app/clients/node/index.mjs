// The public names of queen-jobs.
export { JobPostponed, PermanentError, QueenError } from './errors.mjs';
export { FakeJobs } from './fake_jobs.mjs';
export { Jobs } from './jobs.mjs';
export { Task } from './tasks/task.mjs';

/**
 * @typedef {import('./types.mjs').AddOptions} AddOptions
 * @typedef {import('./types.mjs').Flow} Flow
 * @typedef {import('./types.mjs').FlowStatus} FlowStatus
 * @typedef {import('./types.mjs').Added} Added
 * @typedef {import('./types.mjs').Job} Job
 * @typedef {import('./types.mjs').RunningJob} RunningJob
 * @typedef {import('./types.mjs').Handlers} Handlers
 * @typedef {import('./types.mjs').OnError} OnError
 * @typedef {import('./jobs.mjs').JobsOptions} JobsOptions
 * @typedef {import('./client/queues.mjs').QueueOptions} QueueOptions
 * @typedef {import('./tasks/task_handlers.mjs').Worker} Worker
 * @typedef {import('./tasks/task_handlers.mjs').WorkOptions} WorkOptions
 * @typedef {import('./tasks/task_handlers.mjs').Around} Around
 * @typedef {import('./tasks/task_handlers.mjs').TaskHandler} TaskHandler
 * @typedef {import('./tasks/task.mjs').TaskAddOptions} TaskAddOptions
 * @typedef {import('./client/queue_calls.mjs').TaskCounts} TaskCounts
 * @typedef {import('./client/queue_calls.mjs').TaskWorker} TaskWorker
 * @typedef {import('./types.mjs').Transaction} Transaction
 * @typedef {import('./testing/fake_run.mjs').Fake} Fake
 */

/**
 * @template [Input=unknown]
 * @template [Output=Input]
 * @typedef {import('./tasks/task_options.mjs').TaskOptions<Input, Output>} TaskOptions
 */

/**
 * @template [Payload=unknown]
 * @typedef {import('./tasks/task.mjs').TaskJob<Payload>} TaskJob
 */
