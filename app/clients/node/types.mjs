// The types that several folders share. This file has no code.

/**
 * When a job is due.
 * @typedef {object} When
 * @property {number} [delaySeconds] Counts from now.
 * @property {Date} [runAt] Takes the place of `delaySeconds`.
 */

/**
 * What makes a job a duplicate of another.
 * @typedef {object} Identity
 * @property {string} [id] Makes the call safe to repeat within the queue's dedup window.
 * @property {string} [uniqueKey] Adds nothing while a job with this key waits.
 */

/**
 * Limits or orders the jobs that share a key.
 * @typedef {object} Flow
 * @property {string} key Shared by the jobs of one customer or batch, in any queue.
 * @property {number} [concurrency] The job waits until fewer jobs of its key are open.
 * @property {number} [cooldownSeconds] The job keeps its place for this long after it has ended.
 * @property {'completed' | 'ended'} [after] The job waits for the other jobs of its key.
 *     Dead and cancelled jobs count as ended.
 * @property {boolean} [strict] Has no effect.
 */

/** @typedef {When & Identity & { flow?: Flow }} AddOptions */

/**
 * The result of adding a job.
 * @typedef {object} Added
 * @property {string} id The id of the new job, or of the job that already has this id or key.
 * @property {boolean} duplicate True if nothing was added.
 */

/**
 * @typedef {'scheduled' | 'held' | 'ready' | 'running' | 'retrying' | 'completed' | 'dead'
 *     | 'cancelled'} JobState
 */

/**
 * The main fields of a stored job. The broker's openapi.yaml describes the others.
 * @typedef {object} Job
 * @property {JobState} state
 * @property {string} queue
 * @property {string} transactionId The job's id, which `add` returned.
 *     The field `id` from `get` and `wait` is the id of the job's message.
 * @property {string | null} consumerGroup
 * @property {unknown} data The payload, or null once retention has deleted it.
 * @property {string | null} lastError The latest failure, with its stack.
 * @property {number | null} [attempts]
 * @property {string | null} [runAt] When a scheduled job or a retry is due.
 * @property {unknown} [progress] What the handler last passed to `job.progress`.
 * @property {unknown} [result] What the handler returned.
 * @property {Flow & { waitsFor?: 'place' | 'jobs' | 'failure' }} [flow] Absent after completion.
 */

/**
 * Chooses a page of jobs.
 * @template State
 * @typedef {object} PageOptions
 * @property {State} [state] Lists only the jobs in this state.
 * @property {number} [limit] The largest number of jobs on the page.
 * @property {string | null} [after] The `nextAfter` of the previous page.
 */

/**
 * The unfinished and failed jobs of a flow.
 * @typedef {object} FlowStatus
 * @property {string} key
 * @property {number} [scheduled] Jobs that wait for their own time. Absent if there are none.
 * @property {number} held Jobs that wait for the key.
 * @property {number} open Jobs that are ready, running or retrying.
 * @property {number} failed Jobs that are dead or cancelled.
 * @property {(Job & { id: string, payload: unknown })[]} jobs One page. Each `id` is what `add`
 *     returned.
 * @property {string | null} nextAfter The `after` of the next page, or null on the last page.
 */

/**
 * A transaction of pg or TypeORM, Prisma, postgres.js, Kysely, Knex, or Drizzle.
 * @typedef {{ query(text: string, values: unknown[]): Promise<unknown> }
 *     | { $queryRawUnsafe: Function }
 *     | { unsafe: Function }
 *     | { executeQuery: Function }
 *     | { raw: Function }
 *     | { execute: Function, select: Function }} Transaction
 */

/**
 * @typedef {object} AttemptFields
 * @property {string} id What `add` returned.
 * @property {string} queue
 * @property {number} attempt Counts from 1.
 * @property {boolean} lastAttempt Whether a failure now makes the job dead.
 * @property {AbortSignal} signal Aborts when the job must stop, as after a cancel or a timeout.
 * @property {(value: unknown) => Promise<void>} progress Stores any JSON value of up to 1 KiB.
 *     It rejects if the job must stop.
 * @property {(seconds: number) => never} postpone Ends the handler by throwing `JobPostponed`.
 *     The job runs again after this time, without using a retry.
 */

/**
 * @typedef {object} TaskFields
 * @property {unknown} payload The payload as it was added, before any schema.
 * @property {Record<string, string>} headers The headers as they were added, by lower-case name.
 * @property {(tx: Transaction, step?: string) => Promise<boolean>} once Stores a receipt in your
 *     transaction. It resolves to false if the job has one for this step already, and rejects
 *     outside a transaction. Give each of a handler's transactions its own `step`.
 */

// TypeScript adds `undefined` to the type of an optional field, unless that type involves `void`.
// No value has the type `X & void`, so the union means plain X.
/**
 * Fields that an object literal may omit, but that can be read without a check for `undefined`.
 * @template Fields
 * @typedef {{ [Name in keyof Partial<Fields>]: Fields[Name] | (Fields[Name] & void) }} Omittable
 */

/**
 * The second argument of a handler. A worker passes all its fields. A test that builds its own
 * may omit `payload`, `headers` and `once`.
 * @typedef {AttemptFields & Omittable<TaskFields>} RunningJob
 */

/**
 * Runs a job. What it returns is the job's result, and what it throws is the job's error.
 * @typedef {(payload: any, job: RunningJob) => unknown} Handler
 */

/**
 * A handler for each queue name.
 * @typedef {Record<string, Handler>} Handlers
 */

/**
 * Gets each failure of an attempt, also a timeout.
 * @typedef {(error: unknown, job: Required<RunningJob>) => unknown} OnError
 */

/**
 * A job as the broker delivers it.
 * @typedef {object} Delivery
 * @property {string} queue
 * @property {string} [partition]
 * @property {string} transactionId The job's id.
 * @property {number} deliveryAttempt Counts from 1.
 * @property {string} leaseId
 * @property {string} consumerGroup
 * @property {number} offset
 * @property {unknown} data The payload.
 * @property {Record<string, string>} [headers]
 */

export {};
