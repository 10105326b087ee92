// What 0.10.0 was the first to store.

export const FORMAT_10 = {
};
