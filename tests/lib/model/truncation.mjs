// The model of a truncation: when it is refused, and what it deletes.

/* The cursors that have not finished the messages before an offset, each with its count, the furthest behind first. */
function unfinishedOf(model, log, beforeOffset) {
    return model.cursorsOn(log)
        .map((cursor) => ({ cursor, end: cursor.log.fromQueue(beforeOffset) }))
        .map(({ cursor, end }) => ({ cursor, messages: end - cursor.head - cursor.asideBefore(end) }))
        .filter(({ messages }) => messages > 0)
        .sort((a, b) => b.messages - a.messages);
}

/* A cursor's batch, in the queue's offsets. */
export const batchInQueue = ({ log, batch }) => ({ from: log.toQueue(batch.from), end: log.toQueue(batch.end - 1) + 1 });

function recordCoverage(model, log, beforeOffset) {
    const saw = (name, applies) => applies && model.saw(`truncate: ${name}`);
    const isInside = log.messages[beforeOffset - 1].segmentEnd > beforeOffset;
    const leases = model.cursorsOn(log).filter(({ liveLease }) => liveLease).map(batchInQueue);
    saw('inside a segment', isInside);
    saw('between segments', !isInside && beforeOffset < log.end);
    saw('to the end', beforeOffset === log.end);
    saw('inside a segment without hashes', isInside && log.isOld(beforeOffset));
    saw('through a lease', leases.some(({ from, end }) => from < beforeOffset && beforeOffset < end));
    saw('a whole lease', leases.some(({ from, end }) => from >= log.start && end <= beforeOffset));
    saw('a replayed copy', log.messages.slice(log.start, beforeOffset).some(({ original }) => original));
}

/* Returns what the answer must say. */
export function truncate(model, log, { beforeOffset, force, dryRun }) {
    if (beforeOffset > log.end) {
        model.saw('truncate: beyond the end');
        return { status: 400, code: 'offset_out_of_range' };
    }
    const behind = unfinishedOf(model, log, beforeOffset);
    const unfinished = Object.fromEntries(behind.map(({ cursor, messages }) => [cursor.group, messages]));
    if (behind.length > 0 && !force) {
        model.saw('truncate: refused');
        return { status: 409, code: 'unfinished', unfinished };
    }
    const deleted = Math.max(beforeOffset - log.start, 0);
    const deadLettersKept = model.deadLetters.letters.filter(({ cursor, message }) => cursor.log.source === log && message.offset < beforeOffset).length;
    const answer = { status: 200, deleted, unfinished, deadLettersKept, logStartOffset: log.start + deleted, highWatermark: log.end };
    if (dryRun || deleted === 0) {
        model.saw(`truncate: ${dryRun ? 'dry run' : 'nothing to delete'}`);
        return answer;
    }
    model.saw(`truncate: ${behind.length > 0 ? 'forced' : 'finished messages'}`);
    if (deadLettersKept > 0) model.saw('truncate: dead letters kept');
    recordCoverage(model, log, beforeOffset);
    for (const { cursor, messages } of behind) cursor.flow.expiredUnread += messages;
    log.start = beforeOffset;
    if (log.start === log.end) log.emptiedAt = log.end;
    for (const cursor of model.cursorsOn(log)) cursor.forgetDeletedFailure();
    return answer;
}
