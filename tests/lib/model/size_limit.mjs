// The model of retentionBytes. Only the server knows how large a segment is, so the rules take segments as {log, end, bytes, time}.

export const bytesOf = (segments) => segments.reduce((sum, { bytes }) => sum + bytes, 0);

/* The segments that retentionKeepLast does not spare, in the order of their deletion. */
export const deletable = (segments, keepLast) => segments.filter(({ log, end }) => end + keepLast <= log.end).sort((a, b) => a.time - b.time);

/* Deletes the oldest segments until the rest fits, and returns them. */
export function applySizeLimit(model, segments, { retentionBytes, retentionKeepLast }) {
    const candidates = deletable(segments, retentionKeepLast);
    const deleted = [];
    let size = bytesOf(segments);
    for (const segment of candidates) {
        if (size <= retentionBytes) break;
        deleted.push(segment);
        size -= segment.bytes;
    }

    const saw = (name, occurred) => occurred && model.saw(`retentionBytes: ${name}`);
    saw('nothing to delete', deleted.length === 0);
    saw('several partitions', new Set(deleted.map(({ log }) => log)).size > 1);
    saw('spared message', segments.some((segment) => !candidates.includes(segment) && segment.time < deleted.at(-1)?.time));
    saw('spared beyond the limit', size > retentionBytes);
    model.expire(() => {
        for (const { log, end } of deleted) {
            saw('partition emptied', end === log.end);
            saw('leased message', model.cursorsOn(log).some(({ liveLease, head }) => liveLease && head < end));
            saw('replayed copy', log.messages.slice(log.start, end).some(({ original }) => original));
            log.start = end;
            if (end === log.end) log.emptiedAt = end;
        }
        for (const cursor of model.cursors) cursor.forgetDeletedFailure();
    });
    return deleted;
}
