// The model of what holds back one group's pops: pauses, maxConcurrency and rateLimit. It also has the group's options.

export class Flow {
    paused = false;
    own = {}; // the options in which the group differs from its queue
    spent = []; // {at, count} for each delivery under a rateLimit
    crashedAt = 0; // the event number of its last verdict on a message that had company
    expiredUnread = 0; // the messages that age limits have deleted before the group had finished them

    constructor(queue, group) {
        Object.assign(this, { queue, group });
    }

    get options() {
        return { ...this.queue.options, ...this.own };
    }

    /* How many more partitions or jobs the group may lease. */
    get places() {
        return (this.options.maxConcurrency || Infinity) - this.queue.cursorsOf(this.group).reduce((sum, { placesTaken }) => sum + placesTaken, 0);
    }

    /* How many more messages the group may receive. */
    get room() {
        const { rateLimit } = this.options;
        return rateLimit ? this.#recent().reduce((room, { count }) => room - count, rateLimit.messages) : Infinity;
    }

    /* Why the group gets nothing, in the words of the why route, or null. */
    get hold() {
        if (this.queue.options.paused) return 'paused';
        if (this.paused) return 'group_paused';
        if (this.places <= 0) return 'max_concurrency';
        return this.room <= 0 ? 'rate_limit' : null;
    }

    /* Whether a pop of this size from each of these cursors would get some of them through, but not all in full. The server then chooses. */
    leavesChoice(cursors, size) {
        const ready = cursors.filter(({ state }) => state === 'ready');
        const wanted = ready.reduce((sum, { head, log }) => sum + Math.min(size, log.end - head), 0);
        return !this.hold && ready.length > 1 && (ready.length > this.places || wanted > this.room);
    }

    spend(count) {
        if (!this.options.rateLimit) return;
        const recent = this.#recent();
        if (recent.length < this.spent.length) this.queue.saw(`rateLimit: ${recent.length > 0 ? 'part' : 'all'} of the window passed`);
        this.spent = [...recent, { at: this.queue.now, count }];
    }

    #recent() {
        return this.spent.filter(({ at }) => this.queue.now - at < this.options.rateLimit.perSeconds);
    }
}
