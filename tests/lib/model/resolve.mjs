// Which messages the ids of an ack mean. An id may stand at several offsets; in doubt, redelivery is preferred to loss.
//
// marks: [{id, status, at}], where `at` is the offset that the ack gives, if any. It always fits.
// view:  {log, next, openEnd, deliveredEnd, batch, aside, retries, withLease}. Messages from next to openEnd can be settled, unless they are aside.

const NACKS = ['dlq', 'failed', 'retry']; // by precedence at one offset
const LOOKBACK = 1000; // settled messages that an ack without a lease id may be a repeat for

const isCompleted = ({ status }) => status === 'completed';

/* Whether a mark can mean the message at an offset, given that the message has its id. */
export const means = ({ at }, offset) => at === undefined || at === offset;

/* Returns the marks with their `offset` (if open) and `settled`, the deciding nack, and the position that the completions reach. */
export function resolve(view, marks) {
    const { log, next, openEnd, aside } = view;
    const found = marks.map((mark) => ({ ...mark, offset: log.copies(mark.id, next, openEnd).find((offset) => means(mark, offset)) }));
    const isAside = ({ offset }) => aside.includes(offset);
    if (found.some(isAside)) log.queue.saw('set aside: named by an ack');
    const open = withoutRepeats(view, found.map((mark) => (isAside(mark) ? { ...mark, offset: undefined } : mark)));
    const [nack] = open.filter((mark) => !isCompleted(mark))
        .sort((a, b) => a.offset - b.offset || NACKS.indexOf(a.status) - NACKS.indexOf(b.status));
    const limit = nack?.offset ?? Infinity;
    const completed = open.filter((mark) => isCompleted(mark) && mark.offset < limit);
    return {
        marks: found.map((mark) => (open.includes(mark) ? mark : { ...mark, offset: undefined, settled: isAside(mark) || log.copies(mark.id, 0, next).some((offset) => means(mark, offset)) })),
        nack,
        next: after(view, completed),
    };
}

function after({ next }, marks) {
    return Math.max(next, ...marks.map(({ offset }) => offset + 1));
}

function mentions(marks, id) {
    return marks.filter((mark) => mark.id === id && mark.at === undefined).length;
}

/* The end of the unbroken run of named messages that starts at `from`. The nth open copy of an id needs n mentions. */
function runEnd({ log, next }, marks, from, limit) {
    let end = from;
    for (; end < limit; end++) {
        const { id } = log.messages[end];
        if (log.copies(id, next, end + 1).length > mentions(marks, id)) break;
    }
    return end;
}

/* A mark that may be a repeat counts only if it skips no message. */
function withoutRepeats(view, marks) {
    const open = marks.filter(({ offset }) => offset !== undefined);
    const doubtful = marks.filter((mark) => mark.at === undefined && mayBeRepeat(view, marks, mark.id));
    const certain = open.filter((mark) => !doubtful.includes(mark));
    if (certain.length === open.length) return open;
    const end = runEnd(view, open, after(view, certain.filter(isCompleted)), view.deliveredEnd);
    const allFit = doubtful.every(({ id }) => mentions(marks, id) <= view.log.copies(id, view.next, end).length);
    const kept = certain.length > 0 || allFit ? open.filter((mark) => certain.includes(mark) || mark.offset < end) : [];
    view.log.queue.saw(`repeated id: taken for ${kept.length < open.length ? 'the settled' : 'the open'} copy`);
    return kept;
}

function mayBeRepeat({ log, next, batch, retries, withLease }, marks, id) {
    const redelivered = batch?.attempt > retries + 1 && !marks.some(({ offset }) => offset >= batch.end);
    return !withLease && !redelivered && log.copies(id, next - LOOKBACK - marks.length, next).length > 0;
}
