// The model of a partition's messages: deduplication and retention. Times are in seconds, and ends are exclusive.

const MIN_ID_MEMORY = 900;

export class Log {
    messages = []; // by offset, deleted ones included: {id, body, offset, pushedAt, segmentEnd}, and `original` on a replayed copy
    start = 0; // the first offset that is still stored
    emptiedAt = 0; // the end when every message was last deleted

    constructor(queue, name) {
        Object.assign(this, { queue, name });
    }

    get end() {
        return this.messages.length;
    }

    /* A filtered group's cursor has a Matches in place of the log. There, these three translate between its offsets and the queue's. */
    get source() {
        return this;
    }

    toQueue(offset) {
        return offset;
    }

    fromQueue(offset) {
        return offset;
    }

    age(offset) {
        return this.queue.now - this.messages[offset].pushedAt;
    }

    /* The offsets at which an id was pushed. */
    copies(id, from = 0, end = Infinity) {
        return this.messages.slice(Math.max(from, 0), end).filter((message) => message.id === id).map(({ offset }) => offset);
    }

    isDuplicate(id) {
        return this.copies(id).some((offset) => this.age(offset) < this.queue.options.dedupWindowSeconds);
    }

    /* Whether the server may have dropped the hash of this message's id. */
    isOld(offset) {
        const { dedupWindowSeconds, completedRetentionSeconds } = this.queue.options;
        return this.age(offset) >= Math.max(dedupWindowSeconds, completedRetentionSeconds, MIN_ID_MEMORY);
    }

    isForgotten(offset) {
        return offset < this.start && this.isOld(offset);
    }

    appendSegment(messages) {
        const segmentEnd = this.end + messages.length;
        for (const message of messages) this.messages.push({ ...message, offset: this.end, pushedAt: this.queue.now, segmentEnd });
    }

    /* consumed: the position of the slowest group. */
    applyRetention(consumed) {
        const { options } = this.queue;
        while (this.start < this.end) {
            const { segmentEnd } = this.messages[this.start];
            const rules = ['maxWaitTimeSeconds'];
            if (options.retentionEnabled) rules.push('retentionSeconds');
            if (options.retentionEnabled && segmentEnd <= consumed) rules.push('completedRetentionSeconds');
            const rule = rules.find((name) => options[name] > 0 && this.age(this.start) >= options[name]);
            if (!rule) return;
            this.queue.saw(`retention: ${rule}`);
            this.start = segmentEnd;
            if (this.start === this.end) this.emptiedAt = this.end;
        }
    }
}
