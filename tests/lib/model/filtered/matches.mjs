// A partition as a filtered group sees it: a log that has only the matches, numbered without gaps.
// So the group's cursor follows the rules of a plain one, and only the steps translate its offsets into the queue's.

export const MISS_PREFIX = 'miss-';
export const CONDITION = `not data prefix '${MISS_PREFIX}'`;

export const isMatch = ({ body }) => !body.startsWith(MISS_PREFIX);

export class Matches {
    judgedFrom = 0; // the queue's offset at which the group began

    /** @param {import('../log.mjs').Log} source */
    constructor(source) {
        Object.assign(this, { source, queue: source.queue, name: source.name });
    }

    get #originals() {
        return this.source.messages.filter(isMatch);
    }

    get messages() {
        return this.#originals.map((message, offset) => ({ ...message, offset }));
    }

    get start() {
        return this.fromQueue(this.source.start);
    }

    get end() {
        return this.#originals.length;
    }

    /** An upper bound, because any deletion may have taken the last stored match. */
    get emptiedAt() {
        return this.start;
    }

    /** The end stands for the queue's. */
    toQueue(offset) {
        return this.#originals[offset]?.offset ?? this.source.end;
    }

    /** The first match at or after an offset of the queue. */
    fromQueue(offset) {
        return this.source.messages.slice(0, offset).filter(isMatch).length;
    }

    /** Whether this match, or a non-match just before it, may never have been judged. */
    mayBeUnjudged(offset) {
        return this.judgedFrom > this.source.start && offset <= this.fromQueue(this.judgedFrom);
    }

    age(offset) {
        return this.source.age(this.toQueue(offset));
    }

    copies(id, from = 0, end = Infinity) {
        return this.#originals.flatMap((message, offset) => (message.id === id && offset >= from && offset < end ? [offset] : []));
    }

    isOld(offset) {
        return this.source.isOld(this.toQueue(offset));
    }

    /** The group does not know the id of a message that it has never judged. */
    isForgotten(offset) {
        return this.toQueue(offset) < this.judgedFrom || this.source.isForgotten(this.toQueue(offset));
    }
}
