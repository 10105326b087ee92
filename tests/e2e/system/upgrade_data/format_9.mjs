// What 0.9.0 was the first to store.

export const FORMAT_9 = {
};
