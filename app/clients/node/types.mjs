// The types that several folders share. This file has no code.

/**
 * @typedef {object} When
 * @property {number} [delaySeconds]
 * @property {Date} [runAt] in place of delaySeconds
 *
 * @typedef {object} Identity
 * @property {string} [id] makes the call safe to repeat within the queue's dedup window
 * @property {string} [uniqueKey] adds nothing while a job with this key waits
 *
 * @typedef {object} Flow
 * @property {string} key shared by the jobs of one customer or batch, in any queue
 * @property {number} [concurrency] the job waits until fewer jobs of its key are open
 * @property {number} [cooldownSeconds] its place stays taken this long after its end
 * @property {'completed' | 'ended'} [after] it waits for the other jobs of its key; dead and cancelled ones count as ended
 * @property {boolean} [strict] a replay waits for its key again, and a delay does not change the turn of an `after` job
 *
 * @typedef {When & Identity & { flow?: Flow }} AddOptions
 */

/**
 * @typedef {object} Added
 * @property {string} id of the new job, or of the one that has this id or key already
 * @property {boolean} duplicate whether nothing was added
 *
 * @typedef {object} Job The main fields; openapi.yaml has all.
 * @property {'scheduled' | 'held' | 'ready' | 'running' | 'retrying' | 'completed' | 'dead' | 'cancelled'} state
 * @property {string} queue
 * @property {string} transactionId the job's id, which add returned. The `id` from get and wait is that of its message.
 * @property {string | null} consumerGroup
 * @property {unknown} data the payload; null once retention has deleted it
 * @property {string | null} lastError
 * @property {number | null} [attempts]
 * @property {string | null} [runAt] when a scheduled job or a retry is due
 * @property {unknown} [progress]
 * @property {unknown} [result]
 * @property {Flow & { waitsFor?: 'place' | 'jobs' | 'failure' }} [flow] until the job has completed
 *
 * @typedef {object} FlowStatus
 * @property {string} key
 * @property {number} [scheduled] jobs that wait for their own time; absent if there are none
 * @property {number} held jobs that wait for the key
 * @property {number} open jobs that are ready, running or retrying
 * @property {number} failed jobs that are dead or cancelled
 * @property {(Job & { id: string, payload: unknown })[]} jobs one page; each `id` is what add returned
 * @property {string | null} nextAfter the `after` of the next page
 */

/**
 * A transaction of pg or TypeORM, Prisma, postgres.js, Kysely, Knex, or Drizzle.
 * @typedef {{ query(text: string, values: unknown[]): Promise<unknown> } | { $queryRawUnsafe: Function } | { unsafe: Function }
 *     | { executeQuery: Function } | { raw: Function } | { execute: Function, select: Function }} Transaction
 */

/**
 * @typedef {object} RunningJob
 * @property {string} id
 * @property {string} queue
 * @property {unknown} payload as it was added
 * @property {Record<string, string>} headers
 * @property {(tx: Transaction) => Promise<boolean>} once false if another attempt has committed its receipt
 * @property {number} attempt 1 for the first
 * @property {boolean} lastAttempt whether a failure now makes the job dead
 * @property {AbortSignal} signal aborts when the job must stop, as after a cancel or a timeout
 * @property {(value: unknown) => Promise<void>} progress stores any JSON up to 1 KiB; rejects if the job must stop
 * @property {(seconds: number) => never} postpone ends the handler, and runs the job again later without using a retry
 *
 * @typedef {(payload: any, job: RunningJob) => unknown} Handler
 * @typedef {Record<string, Handler>} Handlers by queue
 * @typedef {{ queue: string, partition?: string, transactionId: string, deliveryAttempt: number, leaseId: string, consumerGroup: string, offset: number, data: unknown, headers?: Record<string, string> }} Delivery
 * @typedef {(error: unknown, job: RunningJob) => unknown} OnError
 */

export {};
