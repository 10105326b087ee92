/* A number that is not negative. A bare comparison with 0 also accepts null. */
export const isAmount = (value) => Number.isFinite(value) && value >= 0;
