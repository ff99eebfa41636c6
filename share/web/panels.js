// The parts of the page that are text: settings, figures, the time of a round, and the log.
import { gapName } from './curves.js';
import { byId, bytes, count, duration, element, known, percent, plural, real, setText } from './format.js';

const LINES_MAX = 500;
const PARTS = { gradient: 'Gradient', encoding: 'Encoding', waiting: 'Waiting' };

let labels = [], shownSummary;

const isSimulated = about => about.transport?.startsWith('sim');

export function showSettings(about) {
  const keys = ['method', 'compressor', 'aggregator', 'attack', 'topology', 'problem', 'data', 'transport', 'output']
    .filter(key => about[key] && (about[key] !== 'mean' || about.attack));
  const scope = { run: 'Mean model', node: `Node ${about.rank}`, status: 'Mean of the nodes' };

  labels = about.labels;
  setText(byId('command'), about.command === 'node' ? about.labels[about.rank] : about.command);
  setText(byId('curves-title'), scope[about.command]);
  byId('settings').replaceChildren(...keys.map(key => element('div', '', element('dt', '', key), element('dd', '', about[key]))));
}

// The fields are those of the terminal. They are replaced only if they change, so that the reader can select them.
export function showSummary({ summary }) {
  const fields = summary?.fields ?? [], card = byId('summary'), text = JSON.stringify(summary);
  const isProblem = label => label === 'Error' || (label === 'Result files' && summary.written === false) ||
    (['Status', 'Verdict'].includes(label) && summary.tone === 'bad');
  const row = ([label, value]) => element('div', isProblem(label) ? 'error' : '', element('dt', '', label), element('dd', '', value));

  card.hidden = fields.length === 0;
  if (text !== shownSummary)
    card.replaceChildren(...fields.map(row));
  shownSummary = text;
}

function figure([id, name, number, note]) {
  const value = Object.assign(element('dd', 'number', number), { id });
  return element('div', '', element('dt', '', name), value, element('dd', 'note', note || ''));
}

export function showFigures({ about, nodes, latest, summary }) {
  const p = { ...latest, ...summary?.figures };
  const round = d3.max([p.round, d3.min(nodes, node => node.state === 'running' ? node.round : undefined)]);
  const goal = { 0: 'no tolerance', auto: 'automatic tolerance' }[about.tolerance] ?? `tolerance ${about.tolerance}`;
  const held = (value, format) => known(value) ? `validation ${format(value)}` : 'training';

  byId('figures').replaceChildren(...[
    ['round', 'Round', count(round), about.rounds === 'auto' ? '' : `of ${count(Number(about.rounds))}`],
    known(p.gap) ? ['gap', gapName(about), real(p.gap), goal] : known(p.optimality) && ['bound', 'Bound', real(p.optimality), goal],
    ['loss', 'Loss', real(p.objective), held(p.validation_loss, real)],
    known(p.accuracy) && ['accuracy', 'Accuracy', percent(p.accuracy), held(p.validation_accuracy, percent)],
    ['bytes', 'Sent', bytes(p.bytes_per_node), about.command === 'node' ? 'by this node' : 'per node'],
    ['seconds', 'Time', duration(p.seconds), isSimulated(about) ? 'simulated' : 'elapsed'],
  ].filter(Boolean).map(figure));
}

// The neighbours of a slow node wait for it, and it waits little itself.
function waitsNote({ about, nodes }, timed) {
  const excess = n => (n.waited_for_slowest ?? 0) - (nodes[n.slowest]?.waited ?? 0) / 2;
  const [node] = timed.filter(n => n.waited >= 0.01).sort((a, b) => excess(b) - excess(a));
  const cause = node?.waited_for_slowest >= 0.01 ? ` (${percent(node.waited_for_slowest)} on ${about.labels[node.slowest]} alone)` : '';

  return node && `Node ${nodes.indexOf(node)} was idle ${percent(node.waited)} of the time${cause}.`;
}

function timesNote({ about, nodes }, timed) {
  const busiest = timed.reduce((a, b) => b.gradient + b.encoding > a.gradient + a.encoding ? b : a);
  return [timed.length > 1 && `Mean of ${plural(timed.length, 'node')}.`,
          isSimulated(about) ? 'Waiting is simulated time.' : timed.length > 1 && `Node ${nodes.indexOf(busiest)} is the busiest.`,
          waitsNote({ about, nodes }, timed)]
    .filter(Boolean).join(' ');
}

export function showTimes(run) {
  const timed = run.nodes.filter((node, i) => known(node.gradient) && node.state !== 'failed' &&
                                              (run.about.command !== 'node' || i === run.about.rank));
  const parts = Object.keys(PARTS).map(key => [key, d3.mean(timed, node => node[key])]);
  const total = parts.reduce((sum, [, seconds]) => sum + seconds, 0);

  setText(byId('round-time'), duration(total));
  setText(byId('times-note'), timed.length > 0 ? timesNote(run, timed) : 'No node has reported a round.');
  byId('bar').replaceChildren(...parts.map(([key, seconds]) => {
    const piece = element('span', key);
    piece.style.flexGrow = 100 * seconds / total;
    return piece;
  }));
  byId('parts').replaceChildren(...parts.map(([key, seconds]) => element('tr', '', element('td', `mark ${key}`, PARTS[key]),
    element('td', '', duration(seconds)), element('td', 'note', percent(seconds / total)))));
}

let recent = [];

// Equal lines of several nodes share one row.
function addLine(log, { time, level, rank, text }) {
  let row = recent.find(r => r.text === text && time - r.time < 60 && !r.ranks.includes(rank) && r.who.isConnected);

  if (!row) {
    row = { time, text, ranks: [], who: element('span', '') };
    recent = [row, ...recent.slice(0, 7)];
    log.append(element('li', level, element('span', '', new Date(1000 * time).toTimeString().slice(0, 8)),
                       element('span', 'level', level), row.who, element('span', 'text', text)));
  }
  row.ranks.push(rank);
  row.who.title = row.ranks.join(', ');
  setText(row.who, row.ranks.length > 1 ? plural(row.ranks.length, 'node') : rank === null ? '' : labels[rank]);
}

// The log follows new lines unless the reader has scrolled up.
export function addLog(lines) {
  const log = byId('log'), follows = log.scrollTop + log.clientHeight >= log.scrollHeight - 8;

  lines.forEach(line => addLine(log, line));
  while (log.childElementCount > LINES_MAX)
    log.firstChild.remove();
  if (follows)
    log.scrollTop = log.scrollHeight;
}

byId('problems').onchange = ({ target }) => byId('log').classList.toggle('problems', target.checked);
