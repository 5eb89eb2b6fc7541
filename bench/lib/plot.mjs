// Draws line charts and bar charts as SVG. The same figures always result in the same file: numbers are rounded, and the file contains no
// date and no host name.
const width = 720;
const height = 420;
const frame = { left: 76, right: 196, top: 52, bottom: 60 };
const inner = { width: width - frame.left - frame.right, height: height - frame.top - frame.bottom };
/** Colors that people with color blindness can distinguish (Okabe and Ito). The lines also differ in their dashes and markers. */
const colours = ['#0072b2', '#d55e00', '#009e73', '#cc79a7', '#444444', '#e69f00'];

const round = (value) => Number(value.toFixed(2));
const escape = (text) => String(text).replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');

function drawText(x, y, content, attributes = '') {
  return `<text x="${round(x)}" y="${round(y)}" ${attributes}>${escape(content)}</text>`;
}

/** Formats a number for display, for example 5,000 or 0.25. */
export function formatNumber(value) {
  if (value > 0 && value < 0.01) return '<0.01';
  if (value >= 100) return Math.round(value).toLocaleString('en-US');
  return String(Number(value.toPrecision(3)));
}

/** Returns a function that maps a value to a position on the axis, from 0 to 1. */
function createScale({ log = false, min, max }) {
  const place = log ? Math.log10 : (value) => value;
  return (value) => (place(value) - place(min)) / (place(max) - place(min));
}

/** Returns axis ticks at round values from 0 to at least `max`. */
function createTicks(max) {
  const rough = max / 5;
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = [1, 2, 2.5, 5, 10].map((factor) => factor * power).find((candidate) => candidate >= rough);
  return Array.from({ length: Math.ceil(max / step) + 1 }, (_, i) => Number((i * step).toPrecision(6)));
}

function document(title, description, body) {
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" role="img" font-family="Helvetica, Arial, sans-serif" font-size="13" fill="#222222">
<title>${escape(title)}</title>
<desc>${escape(description)}</desc>
<rect width="${width}" height="${height}" fill="#ffffff"/>
${drawText(frame.left, 28, title, 'font-size="16" font-weight="bold"')}
${body.join('\n')}
</svg>
`;
}

function drawYAxis(label, ticks, scale) {
  const lines = ticks.map((tick) => {
    const y = frame.top + inner.height * (1 - scale(tick));
    const line = `<line x1="${frame.left}" x2="${frame.left + inner.width}" y1="${round(y)}" y2="${round(y)}" stroke="#dddddd"/>`;
    return `${line}${drawText(frame.left - 8, y + 4, formatNumber(tick), 'text-anchor="end"')}`;
  });
  const middle = frame.top + inner.height / 2;
  return [...lines, drawText(18, middle, label, `text-anchor="middle" transform="rotate(-90 18 ${middle})"`)];
}

function drawXLabel(label) {
  return drawText(frame.left + inner.width / 2, height - 14, label, 'text-anchor="middle"');
}

function drawLegend(entries) {
  const x = frame.left + inner.width + 16;
  return entries.flatMap(({ name, mark }, i) => {
    const y = frame.top + 8 + i * 38;
    const [first, second] = wrapName(name);
    const words = [drawText(x + 30, y + 4, first), ...(second ? [drawText(x + 30, y + 19, second)] : [])];
    return [mark(x, y), ...words];
  });
}

/** Splits a name into at most two lines. */
function wrapName(name) {
  if (name.length <= 20) return [name];
  const cut = name.lastIndexOf(' ', 20);
  return [name.slice(0, cut), name.slice(cut + 1)];
}

function mark(shape, x, y, colour) {
  if (shape === 0) return `<circle cx="${round(x)}" cy="${round(y)}" r="4" fill="${colour}"/>`;
  if (shape === 1) return `<rect x="${round(x - 4)}" y="${round(y - 4)}" width="8" height="8" fill="${colour}"/>`;
  return `<path d="M${round(x)} ${round(y - 5)}l5 9h-10z" fill="${colour}"/>`;
}

/**
 * Draws lines over a logarithmic x axis, or over a linear one if `log` is false.
 * `series`: the lines, each as `{ name, points: [[x, y]], reference? }`. A reference line is dashed and has no markers.
 */
export function drawLineChart({ title, description, x, y, series, log = true }) {
  const xs = [...new Set(series.flatMap(({ points }) => points.map(([at]) => at)))].sort((a, b) => a - b);
  const ticks = createTicks(Math.max(...series.flatMap(({ points }) => points.map(([, value]) => value))));
  const xScale = createScale(
    log ? { log, min: xs[0] / 1.4, max: xs.at(-1) * 1.4 } : { min: xs[0] - 0.5, max: xs.at(-1) + 0.5 },
  );
  const yScale = createScale({ min: 0, max: ticks.at(-1) });
  const place = ([at, value]) => [
    frame.left + inner.width * xScale(at),
    frame.top + inner.height * (1 - yScale(value)),
  ];
  const bottom = frame.top + inner.height;
  const xTicks = xs.map((at) => {
    const [px] = place([at, 0]);
    return `<line x1="${round(px)}" x2="${round(px)}" y1="${bottom}" y2="${bottom + 5}" stroke="#222222"/>${drawText(px, bottom + 20, formatNumber(at), 'text-anchor="middle"')}`;
  });
  const drawn = series.map(({ name, points, reference = false }, i) => {
    const colour = colours[i % colours.length];
    const dash = reference ? ' stroke-dasharray="6 4"' : '';
    const stroke = `fill="none" stroke="${colour}" stroke-width="2"${dash}`;
    const path = points.map((point) => place(point).map(round).join(' ')).join('L');
    const marks = reference ? [] : points.map((point) => mark(i % 3, ...place(point), colour));
    return {
      name,
      svg: [`<path d="M${path}" ${stroke}/>`, ...marks],
      mark: (px, py) => `<path d="M${px} ${py}h24" ${stroke}/>${reference ? '' : mark(i % 3, px + 12, py, colour)}`,
    };
  });
  const axis = `<line x1="${frame.left}" x2="${frame.left + inner.width}" y1="${bottom}" y2="${bottom}" stroke="#222222"/>`;
  return document(title, description, [
    ...drawYAxis(y, ticks, yScale),
    axis,
    ...xTicks,
    drawXLabel(x),
    ...drawn.flatMap(({ svg }) => svg),
    ...drawLegend(drawn),
  ]);
}
