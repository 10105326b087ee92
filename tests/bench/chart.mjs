// The bar chart of docs/performance.md: a panel for each load, each with its own scale.
const PANEL_WIDTH = 440;
const LABEL_WIDTH = 170;
const BAR_WIDTH = 195;
const ROW_HEIGHT = 22;
const TOP = 56;

function panel(title, brokers, rates) {
  const highest = Math.max(...rates.map((rate) => rate ?? 0), 1);
  const bars = rates.map((rate, i) => {
    const y = 10 + i * ROW_HEIGHT;
    const width = Math.round((BAR_WIDTH * (rate ?? 0)) / highest);
    return `<text y="${y + 13}">${brokers[i]}</text>` +
      `<rect x="${LABEL_WIDTH}" y="${y}" width="${width}" height="16" fill="${i === 0 ? '#1f63b5' : '#a9b1ba'}"/>` +
      `<text x="${LABEL_WIDTH + width + 6}" y="${y + 13}">${rate?.toLocaleString('en-US') ?? 'not measured'}</text>`;
  });
  return [`<text font-weight="bold">${title}</text>`, ...bars].join('\n');
}

/** rows: [load, rate of each broker...]. The first broker is highlighted. Returns SVG. */
export function chart(brokers, rows) {
  const panelHeight = 42 + brokers.length * ROW_HEIGHT;
  const [width, height] = [2 * PANEL_WIDTH + 16, TOP - 16 + Math.ceil(rows.length / 2) * panelHeight];
  const panels = rows.map(([load, ...rates], i) =>
    `<g transform="translate(${16 + (i % 2) * PANEL_WIDTH} ${TOP + (i >> 1) * panelHeight})">\n${panel(load, brokers, rates)}\n</g>`);
  return `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" font-family="sans-serif" font-size="12" fill="#1f2328">
<rect width="100%" height="100%" fill="#fff"/>
<text x="16" y="24" font-size="14">Messages per second on the plain disk. Longer is better; each load has its own scale.</text>
${panels.join('\n')}
</svg>
`;
}
