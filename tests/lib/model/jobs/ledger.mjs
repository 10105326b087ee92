// The accepted pushes that a group has yet to receive. Only a delivery, a user or the push's own age limit may take one off the ledger.
/** @typedef {import('./job_cursor.mjs').JobCursor | import('./retry_cursor.mjs').RetryCursor} Cursor */

const SHARE_OF_AGE_LIMIT = 0.9; // that a merged push must get

/** @param {{cursor: Cursor, offset: number}} debt */
function isAwaited({ cursor, offset }) {
    const row = cursor.rows.all.get(offset);
    return row ? row.dueAt < Infinity : offset >= cursor.head;
}

export class Ledger {
    /** @type {{cursor: Cursor, offset: number, id: string, acceptedAt: number}[]} */
    debts = [];

    /** @param {import('./queue.mjs').JobQueueModel} queue */
    constructor(queue) {
        this.queue = queue;
    }

    /** The message at `offset` is the push, or the job that it was merged into. @param {object} log @param {number} offset @param {string} id */
    accept(log, offset, id) {
        for (const cursor of this.queue.cursorsOn(log)) this.debts.push({ cursor, offset, id, acceptedAt: this.queue.now });
    }

    /** @param {Cursor} cursor @param {number} offset */
    deliver(cursor, offset) {
        this.debts = this.debts.filter((debt) => debt.cursor !== cursor || debt.offset !== offset);
    }

    /** After a call by which a user removes jobs. */
    forgive() {
        this.debts = this.debts.filter(isAwaited);
    }

    /** The pushes that will not run, although their age limit has not passed. */
    get lost() {
        const { now, ageLimit } = this.queue;
        this.debts = this.debts.filter((debt) => isAwaited(debt) || now - debt.acceptedAt < SHARE_OF_AGE_LIMIT * ageLimit);
        return this.debts.filter((debt) => !isAwaited(debt)).map(({ cursor, id }) => `${id} in ${cursor.name}`);
    }
}
