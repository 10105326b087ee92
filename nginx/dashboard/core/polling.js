// How often an open page asks the broker.

const MIN_PAUSE_MS = 5000;
const MAX_PAUSE_MS = 60_000;
const PAUSE_PER_BUSY_MS = 100;

/** A slow answer lengthens the pause, so that watching a large broker stays cheap. @param {number} busyMs */
export const pollPause = (busyMs) => Math.min(Math.max(MIN_PAUSE_MS, busyMs * PAUSE_PER_BUSY_MS), MAX_PAUSE_MS);
