// State that the copies of this package share, as when a bundle brings its own.

/**
 * @template Value
 * @param {string} name must change when the shape of the value does
 * @param {() => Value} create
 * @returns {Value}
 */
export function processWide(name, create) {
    const key = Symbol.for(`queen-jobs.${name}`);
    if (!(key in globalThis)) Object.defineProperty(globalThis, key, { value: create() });
    return Reflect.get(globalThis, key);
}
