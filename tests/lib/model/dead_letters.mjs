// The model of a queue's dead letters and their replay.

const originalOf = ({ message }) => message.original ?? message;

export class DeadLetters {
    letters = []; // {cursor, message, body, nackedBy, rewound}; replaced and never changed in place, like a cursor's members

    constructor(queue) {
        this.queue = queue;
    }

    /* The payload of a deleted message is gone, and its dead letter cannot be replayed, unless it was a copy of its own. */
    add(cursor, offset, isCopy = false, nackedBy = null) {
        const { log } = cursor;
        const message = log.source.messages[log.toQueue(offset)];
        const body = offset < log.start && !isCopy ? null : message.body;
        const isReplaced = (letter) => body && letter.rewound && letter.cursor === cursor && letter.message.offset === message.offset;
        this.letters = [...this.letters.filter((letter) => !isReplaced(letter)), { cursor, message, body, nackedBy }];
    }

    /* Replays those of the chosen dead letters that belong to this log, as one copy of each original.
     * Returns the copies, whose ids the server chooses. */
    replay(log, chosen) {
        const letters = chosen.filter(({ cursor, body }) => cursor.log.source === log && body).sort((a, b) => a.message.offset - b.message.offset);
        const needed = letters.filter((letter) => !this.#awaitsCopy(letter)).map(originalOf);
        const originals = [...new Set(letters.map(originalOf))].filter((original) => needed.includes(original));
        const { end } = log;
        log.appendSegment(originals.map((original) => ({ body: original.body, original })));
        const copies = log.messages.slice(end);
        const served = this.letters.filter((letter) => (
            letter.body && copies.some(({ original, offset }) => original === originalOf(letter) && letter.cursor.log.fromQueue(offset) >= letter.cursor.next)));
        this.letters = this.letters.filter((letter) => !letters.includes(letter) && !served.includes(letter));

        if (copies.length > 0) this.queue.saw('replay: new copy');
        if (served.length > copies.length) this.queue.saw('replay: one copy for several dead letters');
        if (needed.length < letters.length) this.queue.saw('replay: served by an earlier copy');
        if (served.some(({ message }) => message.original)) this.queue.saw('replay: copy of a copy');
        return copies;
    }

    /* Whether the dead letter's group has yet to reach a copy that retention cannot delete first. */
    #awaitsCopy(letter) {
        const { maxWaitTimeSeconds, retentionEnabled, retentionSeconds, retentionBytes } = this.queue.options;
        if (maxWaitTimeSeconds > 0 || (retentionEnabled && (retentionSeconds > 0 || retentionBytes > 0))) return false;
        const { cursor, message } = letter;
        return cursor.log.messages.slice(Math.max(cursor.head, cursor.log.fromQueue(message.offset) + 1)).some(({ original, offset }) => (
            original === originalOf(letter) && !cursor.aside.includes(offset)));
    }
}
