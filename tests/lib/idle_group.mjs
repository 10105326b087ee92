// Lets time pass for one consumer group, without waiting.
export { ageGroup } from './internals/groups.mjs';
