// The model of a schedule with everySeconds. A cron expression would tie a walk to the real time of day.

export class Schedule {
    /* firstTime: the server's time of the first tick, which tells the real second of the PUT. */
    constructor(queue, { key, everySeconds, log, body }, firstTime) {
        Object.assign(this, { queue, key, everySeconds, log, body });
        this.nextTick = queue.now + everySeconds;
        this.realNow = Date.parse(firstTime) - everySeconds * 1000; // stays, because hours pass by moving the stored times back
    }

    get next() {
        return [0, 1, 2].map((i) => this.#timeText(this.nextTick + i * this.everySeconds));
    }

    /* Pushes the latest tick that is due, even if its id is a duplicate. Returns its message, or null. */
    fire() {
        const { queue, log, everySeconds } = this;
        const missed = Math.floor((queue.now - this.nextTick) / everySeconds);
        queue.saw(`schedule: ${missed < 0 ? 'not due' : missed === 0 ? 'tick' : 'one tick for several'}`);
        if (missed < 0) return null;
        const id = `${this.key}@${this.#timeText(this.nextTick + missed * everySeconds)}`;
        if (log.isDuplicate(id)) queue.saw('schedule: tick with a duplicate id');
        if (queue.options.paused) queue.saw('schedule: tick into a paused queue');
        log.appendSegment([{ id, body: this.body }]);
        this.nextTick += (missed + 1) * everySeconds;
        return log.messages.at(-1);
    }

    #timeText(seconds) {
        return new Date(this.realNow + (seconds - this.queue.now) * 1000).toISOString().replace('Z', '000Z');
    }
}
