// Reads and replaces the second-level sections of a Markdown page.
const split = (/** @type {string} */ page) => page.split(/^(?=## )/m);

/** @param {string} page @param {string} heading the whole line @returns {string} */
export function sectionOf(page, heading) {
  const section = split(page).find((text) => text.startsWith(`${heading}\n`));
  if (!section) throw new Error(`the page has no section "${heading}"`);
  return section.trimEnd();
}

/** @param {string} page @param {string} section replaces the one with the same heading @returns {string} */
export const withSection = (page, section) => page.replace(sectionOf(page, section.split('\n')[0]), () => section.trimEnd());

/** The header and rows of a section's table, if it has one.
 * @param {string} page @param {string} heading @param {number} [index] of the table in the section @returns {string[][]} */
export function tableOf(page, heading, index = 0) {
  const lines = sectionOf(page, heading).match(/^\|.*(\n\|.*)+/gm)?.[index]?.split('\n') ?? [];
  return lines.filter((_, i) => i !== 1).map((row) => row.slice(2, -2).split(' | '));
}
