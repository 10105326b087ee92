// JSON whose numbers are shown with the digits they arrived with.

/** @type {WeakMap<object, Map<string, string>>} The source of each number that would print differently, by holder and key. */
const sources = new WeakMap();

/** @param {string} text */
export function parseJson(text) {
    return JSON.parse(text, function (key, value, { source }) {
        if (typeof value === 'number' && source !== String(value)) {
            sources.set(this, (sources.get(this) ?? new Map()).set(key, source));
        }
        return value;
    });
}

/** @this {object} @param {string} key @param {unknown} value */
function withSource(key, value) {
    const source = sources.get(this)?.get(key);
    return source === undefined ? value : JSON.rawJSON(source);
}

/** A member of something that parseJson() returned, as JSON.
 * @template {object} T @param {T} holder @param {keyof T & string} key */
export function jsonText(holder, key, indent = 0) {
    return JSON.stringify(withSource.call(holder, key, holder[key] ?? null), withSource, indent);
}

/** Throws unless the user's text is one JSON value. @param {string} label @param {string} text */
export function checkJson(label, text) {
    try {
        JSON.parse(text);
    } catch (error) {
        throw new Error(`${label} is not valid JSON. ${error}`, { cause: error });
    }
    return text;
}
