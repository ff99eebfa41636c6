// The topology, and the edges of the selected node.
import { byId, count, element, known, plural, rate, setText } from './format.js';
import { chooseLayout, nearest } from './layout.js';

const STATES = { running: 'running', connecting: 'connecting', failed: 'failed', silent: 'not replying',
                 ended: 'ended', unknown: 'unknown' };
const DRAWN_MAX = 6000, PLATE = { width: 78, height: 20 };

const svg = byId('graph');
const layers = Object.fromEntries(['edges', 'plates', 'rates', 'nodes', 'ranks', 'cuts', 'halo']
  .map(n => [n, d3.select(svg).append('g')]));
let run, place, layout, selected = 0;

const isDown = edge => edge.state === 'absent' || edge.state === 'refused';
const isOnStandby = edge => edge.state === 'standby';
const touches = edge => edge.i === selected || edge.j === selected;
const siteName = label => label.match(/\((.*)\)$/)?.[1];
const attacks = rank => run.about.attackers.includes(rank);
const isCutBack = rank => run.shares.some(site => site.rank === rank && site.cut_back);
const load = edge => isDown(edge) || !known(edge.forth) ? NaN : edge.forth + edge.back;
const nodeRadius = () => Math.min(20, 0.28 * layout.spacing);

function join(layer, tag, data) {
  const all = layer.selectAll(tag).data(data);
  all.enter().append(tag);
  all.exit().remove();
  return all;
}

function geometry(edge) {
  const a = layout.points[edge.i], b = layout.points[edge.j], length = Math.hypot(b[0] - a[0], b[1] - a[1]);
  return { a, b, length, wraps: length > layout.reach, x: (a[0] + b[0]) / 2, y: (a[1] + b[1]) / 2 };
}

function pathOf(edge) {
  const { a, b, length, wraps } = geometry(edge);
  const stub = [0, 1].map(k => (b[k] - a[k]) / length * 0.6 * layout.spacing);
  return wraps ? `M${a}l${stub.map(d => -d)}M${b}l${stub}` : `M${a}L${b}`;
}

// An edge gets a label only if all edges have room for one.
function drawRates() {
  const radius = nodeRadius();
  const labels = run.edges.length > 40 ? []
    : run.edges.map(e => ({ ...geometry(e), text: known(load(e)) ? rate(load(e)) : e.state }));
  const near = (a, x, y, dx, dy) => Math.abs(a.x - x) < dx + 2 && Math.abs(a.y - y) < dy + 2;
  const collides = a => a.wraps || a.x < PLATE.width / 2 || a.x > svg.clientWidth - PLATE.width / 2 ||
    labels.some(b => a !== b && near(a, b.x, b.y, PLATE.width, PLATE.height)) ||
    layout.points.some(([x, y]) => near(a, x, y, PLATE.width / 2 + radius, PLATE.height / 2 + radius));
  const shown = labels.some(collides) ? [] : labels;

  join(layers.plates, 'rect', shown)
    .attr({ class: 'plate', ...PLATE, rx: 10, x: a => a.x - PLATE.width / 2, y: a => a.y - PLATE.height / 2 });
  join(layers.rates, 'text', shown).attr({ class: 'rate', x: a => a.x, y: a => a.y }).text(a => a.text);
}

function drawEdges() {
  const [least, most] = d3.extent(run.edges, load), widest = Math.max(1.5, Math.min(3, layout.spacing / 8));
  const tooMany = run.edges.length > DRAWN_MAX;
  const drawn = tooMany ? run.edges.filter(e => touches(e) || isDown(e) || isOnStandby(e)) : run.edges;
  const marks = run.nodes.length > 8 && drawn.filter(touches).length <= 32; // more dark edges would hide the nodes
  const ink = d3.sum(drawn, e => Math.min(geometry(e).length, layout.reach ?? Infinity)) * widest;
  const range = rate(least) === rate(most) ? rate(most) : `${rate(least)} to ${rate(most)}`;

  svg.style.setProperty('--ink', Math.max(0.04, Math.min(1, 0.3 * svg.clientWidth * svg.clientHeight / ink)));
  join(layers.edges, 'path', drawn).attr({
    class: e => `edge ${e.state}${marks && touches(e) ? ' selected' : ''}`,
    d: pathOf,
    'stroke-width': e => (widest * (load(e) > 0 ? 0.3 + 0.7 * load(e) / most : 0.6)).toFixed(1),
  });
  setText(byId('traffic'), (known(most) ? `${range} per edge, both directions. ` : '') +
    (tooMany ? 'Only failed and selected edges are drawn.' : ''));
}

// A failed node is a square, so that the state does not depend on colour alone.
function drawNodes() {
  const r = nodeRadius(), ranks = d3.range(run.nodes.length), x = i => layout.points[i][0], y = i => layout.points[i][1];
  const shape = radius => ({
    x: i => x(i) - radius, y: i => y(i) - radius, width: 2 * radius, height: 2 * radius,
    rx: i => run.nodes[i].state === 'failed' ? radius - 0.75 * r : radius,
  });

  join(layers.nodes, 'rect', ranks)
    .attr({ class: i => `node ${run.nodes[i].state}${attacks(i) ? ' attacker' : ''}`, ...shape(r) });
  join(layers.cuts, 'rect', run.shares.filter(site => site.cut_back).map(site => site.rank))
    .attr({ class: 'cut', ...shape(r + Math.min(7, r)) });
  join(layers.halo, 'rect', [selected]).attr({ class: 'halo', ...shape(r + Math.min(3.5, r)) });
  join(layers.ranks, 'text', r >= (run.nodes.length > 100 ? 14 : 9) ? ranks : [])
    .attr({ class: i => `rank ${run.nodes[i].state}`, x, y, 'font-size': Math.max(9, 0.7 * r) }).text(i => i);
}

function rowsOf(edge) {
  const [other, ...rates] = edge.i === selected ? [edge.j, edge.forth, edge.back] : [edge.i, edge.back, edge.forth];
  const row = element('tr', '', element('td', '', run.about.labels[other]),
                      element('td', `mark ${edge.state}`, edge.state === 'gone' ? 'ended' : edge.state),
                      ...rates.map(r => element('td', '', rate(isDown(edge) ? NaN : r))));
  const reason = Object.assign(element('td', 'note', edge.why), { colSpan: 4 });
  return edge.why && edge.state !== 'gone' ? [row, element('tr', '', reason)] : [row];
}

function showSelection() {
  const node = run.nodes[selected];
  const facts = [siteName(run.about.labels[selected]), STATES[node.state], known(node.round) && `round ${count(node.round)}`, run.about.names[selected],
                 attacks(selected) && 'simulated attacker', isCutBack(selected) && 'cut back by the aggregator'];

  setText(byId('node'), facts.filter(Boolean).join(' · '));
  byId('edges').replaceChildren(...run.edges.filter(touches).flatMap(rowsOf));
}

function showCounts() {
  const down = run.edges.filter(isDown).length;
  const standby = run.edges.filter(isOnStandby).length;

  for (const button of byId('states').children) {
    const n = run.nodes.filter(node => node.state === button.value).length;
    button.hidden = n === 0;
    setText(button, `${count(n)} ${STATES[button.value]}`);
  }
  setText(byId('size'), `${plural(run.nodes.length, 'node')} · ${plural(run.edges.length, 'edge')}` +
    (down > 0 ? ` · ${count(down)} down` : '') + (standby > 0 ? ` · ${count(standby)} on standby` : ''));
}

function draw() {
  showCounts();
  showSelection();
  layout ??= place(svg.clientWidth, svg.clientHeight);
  drawEdges();
  drawRates();
  drawNodes();
}

function select(rank) {
  byId('rank').value = selected = (rank + run.nodes.length) % run.nodes.length;
  draw();
}

function stateButton(state) {
  const after = rank => run.nodes.findIndex((node, i) => i > rank && node.state === state);
  const onclick = () => select(after(selected) >= 0 ? after(selected) : after(-1));
  return Object.assign(element('button', `mark ${state}`), { value: state, title: 'Select the next such node', onclick });
}

function onKey(event) {
  const rank = { ArrowLeft: selected - 1, ArrowUp: selected - 1, ArrowRight: selected + 1, ArrowDown: selected + 1,
                 Home: 0, End: -1 }[event.key];
  if (rank !== undefined) {
    event.preventDefault();
    select(rank);
  }
}

const resizing = new ResizeObserver(() => {
  layout = null;
  draw();
});

function begin() {
  place = chooseLayout(run.nodes.length, run.edges.map(e => [e.i, e.j]));
  layout = null;
  byId('rank').value = selected = run.about.rank ?? 0;
  byId('rank').max = run.nodes.length - 1;
  byId('rank').oninput = ({ target }) => target.value !== '' && target.validity.valid && select(target.valueAsNumber);
  byId('previous').onclick = () => select(selected - 1);
  byId('next').onclick = () => select(selected + 1);
  byId('states').replaceChildren(...Object.keys(STATES).map(stateButton));
  svg.onkeydown = onKey;
  d3.select(svg).on('click', () => select(nearest(layout.points, d3.mouse(svg))));
  resizing.observe(svg);
}

export function showGraph(shown) {
  if (run !== shown) {
    run = shown;
    begin();
  }
  draw();
}
