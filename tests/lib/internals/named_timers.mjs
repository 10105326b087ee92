// Holding and skipping timers of the broker and the runner; see app/base/named_timer.h.
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';

/** A worker uses its copy of an SQS queue without another look-up. */
export const SQS_TRUST = 'sqs-trust';
/** A request waits for that look-up before it uses the old copy. */
export const SQS_PATIENCE = 'sqs-patience';
/** A call that has changed a queue waits until no worker trusts what it knew before. */
export const QUEUE_CONFIRM = 'queue-confirm';
/** A worker tries to give up the unique keys of a push that stored nothing. */
export const KEY_ABANDON = 'key-abandon';
/** A job or timer route waits for the keeper to move a push from SQL. */
export const OUTBOX_PATIENCE = 'outbox-patience';
/** A call of a filtered group waits for the keeper to judge earlier messages. */
export const FILTER_PATIENCE = 'filter-patience';
/** A read of the feed from now waits until the stored messages are numbered. */
export const FEED_PATIENCE = 'feed-patience';
/** A new connection waits for a pause in which to warm up. */
export const WARM_UP = 'warm-up';
/** A worker collects the polls of several queues before it records them. */
export const LIST_POLLS = 'list-polls';
/** A scrape waits for the database's figures. */
export const SCRAPE = 'scrape';
/** After a job's crash, the runner waits for other jobs to crash with it. This timer also ends when its hold does. */
export const CRASH_SPREAD = 'crash-spread';
/** After an outage, a host goes on declining a balancer's requests. Hold or skip it before the outage. */
export const SPOOL_HEAD_START = 'spool-head-start';
/** A host still counts a peer that it no longer sees. A skip also ends this timer while it runs. */
export const PEER_GRACE = 'peer-grace';
/** A host that starts waits for the answer of another that has reported lately. A skip also ends this timer while it runs. */
export const PEER_ANSWER = 'peer-answer';
/** A block's call goes on searching for delayed messages. */
export const BLOCK_SCAN = 'block-scan';

/** Controls the processes that are started with its `env`. A timer that has started already keeps its length. */
export class NamedTimers {
    #directory = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-timers-'));
    /** @type {Map<string, number>} by file, because holds may overlap */
    #users = new Map();
    env = { QUEEN_TEST_TIMERS: this.#directory };

    constructor() {
        fs.chmodSync(this.#directory, 0o755); // the programs may run as another user
        process.once('exit', () => fs.rmSync(this.#directory, { recursive: true, force: true }));
    }

    /** From now on, the timer outlasts any test. @param {string} name @returns {() => void} ends the hold */
    hold(name) {
        return this.#mark(`${name}.held`);
    }

    /** From now on, the timer runs out as soon as it starts. @param {string} name @returns {() => void} ends the skipping */
    skip(name) {
        return this.#mark(`${name}.skipped`);
    }

    /** @param {string} file @returns {() => void} */
    #mark(file) {
        this.#addUsers(file, 1);
        return () => this.#addUsers(file, -1);
    }

    /** @param {string} file @param {number} change */
    #addUsers(file, change) {
        const users = (this.#users.get(file) ?? 0) + change;
        this.#users.set(file, users);
        if (users > 0) fs.writeFileSync(path.join(this.#directory, file), '');
        else fs.rmSync(path.join(this.#directory, file));
    }
}

/** The environment of a process in which these timers are always held. @param {string[]} names @returns {Record<string, string>} */
export function holding(...names) {
    const timers = new NamedTimers();
    for (const name of names) timers.hold(name);
    return timers.env;
}
