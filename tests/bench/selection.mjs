// QUEEN_BENCH_LOADS: a regular expression that selects loads by name, in the published parts and in the part previous.
export const LOAD_PATTERN = process.env.QUEEN_BENCH_LOADS ?? '';

/** @param {string} name */
export const isSelected = (name) => new RegExp(LOAD_PATTERN).test(name);
