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

/** A member of a JSON object, exactly as it is written. Parsing would reorder keys and drop repeated ones.
 * @param {string} text a valid object @param {string} key */
export function memberSource(text, key) {
    let depth = 0, start = -1, previous = '';
    for (const { 0: token, index } of text.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\]:,]/g)) {
        if (depth === 1 && start >= 0 && (token === ',' || token === '}')) return text.slice(start, index);
        if (depth === 1 && token === ':' && previous === JSON.stringify(key)) start = index + 1;
        if (token === '{' || token === '[') depth++;
        if (token === '}' || token === ']') depth--;
        previous = token;
    }
    throw new Error(`The answer has no ${key}.`);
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
