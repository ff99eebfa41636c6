// Numbers as text, and elements. Text from a swarm enters the page only as text nodes, never as markup.

export const byId = id => document.getElementById(id);

export function element(tag, className, ...children) {
  const made = document.createElement(tag);
  made.className = className;
  made.append(...children);
  return made;
}

// An unchanged text is not replaced, so that a screen reader does not repeat it.
export function setText(target, text) {
  if (target.textContent !== text)
    target.textContent = text;
}

export const known = Number.isFinite;
const orDash = format => value => known(value) ? format(value) : '–';

const rounded = value => Number(value.toPrecision(3));

function scaled(value, units) {
  const power = Math.max(0, Math.min(units.length - 1, Math.floor(Math.log10(Math.abs(rounded(value))) / 3)));
  return rounded(value / 1000 ** power) + units[power];
}

export const count = orDash(n => n.toLocaleString('en'));
export const short = orDash(n => scaled(n, ['', 'k', 'M', 'G']));
export const bytes = orDash(n => scaled(n, [' B', ' kB', ' MB', ' GB', ' TB', ' PB']));
export const rate = orDash(n => scaled(n, [' bit/s', ' kbit/s', ' Mbit/s', ' Gbit/s', ' Tbit/s', ' Pbit/s']));
export const percent = orDash(x => `${(100 * x).toFixed(1)} %`);
export const plural = (n, noun) => `${count(n)} ${noun}${n === 1 ? '' : 's'}`;

export const real = orDash(x => {
  if (x === 0)
    return '0';
  return Math.abs(x) >= 0.01 && Math.abs(x) < 9999 ? x.toPrecision(4) : x.toExponential(2);
});

// The units and their limits are those of p2p_quantity_format.
export const duration = orDash(s => {
  const [unit, name] = [[86400, ' d'], [3600, ' h'], [60, ' min']].find(([u]) => rounded(s / u) >= 2) ?? [];
  if (unit)
    return rounded(s / unit) + name;
  return s === 0 ? '0 s' : scaled(1e9 * s, [' ns', ' us', ' ms', ' s']);
});
