// State that the copies of this package share, if a process loads it by both import and require.

/** A value whose shape changes needs a new name. @type {<Value>(name: string, create: () => Value) => Value} */
export function processWide(name, create) {
    const key = Symbol.for(`queen-jobs.${name}`);
    if (!(key in globalThis)) Object.defineProperty(globalThis, key, { value: create() });
    return Reflect.get(globalThis, key);
}
