// The model of a queue's dead letters and their replay.

export class DeadLetters {
    letters = []; // {group, log, message, body}; replaced and never changed in place, like a cursor's members

    constructor(queue) {
        this.queue = queue;
    }

    /* The payload of a deleted message is gone, and its dead letter cannot be replayed. */
    add({ group, log }, offset) {
        const message = log.messages[offset];
        this.letters = [...this.letters, { group, log, message, body: offset < log.start ? null : message.body }];
    }

    /* Pushes one copy of each message of these dead letters, all of one log. Returns the copies, whose ids the server chooses. */
    replay(log, letters) {
        const originals = [...new Set(letters.map(({ message }) => message))].sort((a, b) => a.offset - b.offset);
        const { end } = log;
        log.appendSegment(originals.map(({ body }) => ({ body })));
        this.letters = this.letters.filter((letter) => !letters.includes(letter));
        return log.messages.slice(end);
    }
}
