// The charts. All of them show the numbers at the same place: the selected one, or else the end.
// For a live run, a chart has up to two quantities. For finished runs, it has one quantity of all runs.
import { byId, bytes, count, duration, element, known, percent, real, setText, short } from './format.js';

const CHARTS = [
  { id: 'gap', series: { gap: 'measured', optimality: 'bound' }, format: real, logarithmic: true },
  { id: 'loss', title: 'Loss', series: { objective: 'training', validation_loss: 'validation' }, format: real },
  { id: 'accuracy', title: 'Accuracy', series: { accuracy: 'training', validation_accuracy: 'validation' },
    format: percent, tick: x => `${Number((100 * x).toFixed(2))} %` },
  { id: 'consensus', title: 'Consensus distance', series: { consensus_distance: 'distance' }, format: real, logarithmic: true },
  { id: 'bytes', title: 'Bytes sent', series: { bytes_per_node: 'per node' }, format: bytes, tick: bytes, filled: true },
];
const TITLES = { optimality: 'Bound on the suboptimality', validation_loss: 'Validation loss', validation_accuracy: 'Validation accuracy' };
const AXES = {
  round: { tick: short, place: n => `round ${count(n)}` },
  seconds: { tick: s => `${short(s)} s`, place: s => `after ${duration(s)}` },
  bytes_per_node: { tick: bytes, place: n => `after ${bytes(n)}` },
};
const TONES = ['first', 'second'];

// places: the values of the horizontal axis at which any run has a point, in ascending order.
let view, charts, runs, places = [], axis = 'round', selected = null;

export const gapName = about => about.game ? 'Error of the VI' : 'Suboptimality';
const colour = name => getComputedStyle(document.body).getPropertyValue(`--${name}`).trim();
const plainTick = x => x === 0 || (Math.abs(x) >= 0.001 && Math.abs(x) < 1e5) ? `${Number(x.toPrecision(4))}` : x.toExponential(1);

// ---- axes

// The smallest of 1, 2, 5, 10, 20 and so on that is at least `least`.
function roundStep(least) {
  return [1, 2, 5, 10].map(k => k * 10 ** Math.floor(Math.log10(least))).find(step => step >= least);
}

const enclosing = (low, high, step) => d3.range(Math.floor(low / step), Math.ceil(high / step) + 1).map(k => k * step);

// The vertical range ends at ticks. Logarithmic charts contain exponents.
function verticalAxis(chart, rows, logarithmic) {
  let [low = 0, high = 1] = d3.extent(rows.flatMap(row => row.slice(1)));

  if (logarithmic)
    return enclosing(low, high + 0.001, Math.max(1, Math.ceil((high - low) / 4)))
      .map(v => ({ v, label: Math.abs(v) < 4 && low > -3 ? plainTick(10 ** v) : v === 0 ? '1' : `1e${v}` }));
  high = low === 0 && high === 0 ? 1 : high;
  low = Math.min(chart.filled ? 0 : low, high - (0.01 * Math.abs(high) || 1));
  return enclosing(low, high, roundStep((high - low) / 5)).map(v => ({ v, label: (chart.tick ?? plainTick)(v) }));
}

// The range begins at 0, unless the page has missed more than half of the run.
function horizontalRange() {
  const first = places[0], last = places.at(-1);
  return places.length < 3 ? [0, 1.25 * last || 1] : [first > last / 2 ? first : 0, last];
}

// A label at the right end would leave the chart.
function horizontalTicks(low, high, pixels) {
  const perPixel = (high - low) / (pixels - 56);
  return enclosing(low, high, roundStep(58 * perPixel) || 1).filter(v => v >= low && v <= high - 22 * perPixel)
    .map(v => ({ v, label: AXES[axis].tick(v) })).filter((t, i, all) => t.label !== all[i - 1]?.label);
}

// ---- one chart

// A mark is a vertical line with a symbol at its top. It has the colour of its run, if there are several.
function drawMarks(chart, graph) {
  const { y, h } = graph.getArea(), [low, high] = horizontalRange();
  const marksOf = run => run.marks.filter(({ point }) => point[axis] >= low && point[axis] <= high).map(({ event, point }) => {
    const mark = element('i', `event ${event} ${runs.length > 1 ? run.tone : ''}`);

    Object.assign(mark.style, { left: `${graph.toDomXCoord(point[axis])}px`, top: `${y}px`, height: `${h}px` });
    return mark;
  });

  chart.marks.replaceChildren(...runs.filter(run => chart.lines.some(line => line.run === run)).flatMap(marksOf));
}

// With one common model, the consensus distance is always 0. It then needs a linear axis.
function optionsOf(chart) {
  const logarithmic = chart.logarithmic && chart.lines.some(({ run, key }) => run.points.some(p => p[key] > 0));
  const height = y => !logarithmic ? y ?? null : y > 0 ? Math.log10(y) : null;
  const file = places.map(x => [x, ...chart.lines.map(({ run, key }) => height(run.at.get(x)?.[key]))]);
  const ticks = verticalAxis(chart, file, logarithmic);

  return {
    file, labels: ['x', ...chart.lines.map((line, i) => `y${i}`)], colors: chart.lines.map(line => colour(line.tone)),
    series: Object.fromEntries(chart.lines.map(({ run }, i) =>
      [`y${i}`, { strokePattern: run.dashed ? [6, 3] : null, drawPoints: run.points.length < 3 }])),
    gridLineColor: colour('line'), axisLineColor: 'transparent', dateWindow: horizontalRange(),
    drawCallback: graph => drawMarks(chart, graph),
    valueRange: [ticks[0].v, ticks.at(-1).v], fillGraph: Boolean(chart.filled) && runs.length === 1,
    axes: {
      x: { ticker: horizontalTicks, drawGrid: false, axisLabelWidth: 50 },
      y: { ticker: () => ticks, axisLabelWidth: 46 },
    },
  };
}

// The empty interaction model lets a finger scroll the page.
const STYLE = {
  interactionModel: {}, strokeWidth: 1.75, pointSize: 2.5, gridLineWidth: 1, fillAlpha: 0.1,
  axisLabelFontSize: 11, yRangePad: 8, rightGap: 0, connectSeparatedPoints: true,
  highlightCallback: (event, x, marked, row) => select(row), unhighlightCallback: () => select(null),
};

function draw(chart) {
  const { file, ...options } = optionsOf(chart), { clientWidth: width, clientHeight: height } = chart.frame;

  if (chart.graph)
    chart.graph.updateOptions({ file, ...options });
  else
    chart.graph = new Dygraph(chart.frame.firstChild, file, { ...STYLE, ...options, width, height });
}

// A run without a point at the selected place shows its last point before that place.
// A name that is written from right to left would draw the digits of the number into itself, so it is isolated.
function showReadings(chart) {
  const pointOf = run => selected === null ? run.latest : run.points.findLast(p => p[axis] <= places[selected]);
  const reading = ({ run, key, name, tone }) =>
    element('span', `mark ${tone}${run.dashed ? ' dashed' : ''}`, element('bdi', '', name), ' ',
            element('b', key, chart.format(pointOf(run)?.[key])));

  setText(chart.place, selected === null ? '' : AXES[axis].place(places[selected]));
  chart.readings.replaceChildren(...chart.lines.map(reading));
  chart.graph.setSelection(selected ?? false);
}

const visibleCharts = () => (charts ?? []).filter(chart => !chart.card.hidden);

function select(row) {
  selected = row;
  visibleCharts().forEach(showReadings);
}

function onKey(event) {
  const last = places.length - 1, at = selected ?? last, page = Math.ceil(last / 10);
  const row = { ArrowLeft: at - 1, ArrowRight: at + 1, PageUp: at - page, PageDown: at + page, Home: 0, End: last }[event.key];

  if (row !== undefined) {
    event.preventDefault();
    select(Math.max(0, Math.min(last, row)));
  }
}

function addCard(chart) {
  chart.heading = element('h3', '');
  chart.place = element('span', 'note');
  chart.readings = element('p', 'readings');
  chart.marks = element('div', '');
  chart.frame = element('div', 'frame', element('div', ''), chart.marks);
  chart.card = element('div', 'card', element('div', 'row', chart.heading, chart.place), chart.readings, chart.frame);
  Object.assign(chart.card, { id: `chart-${chart.id}`, hidden: true });
  Object.assign(chart.frame, { tabIndex: 0, role: 'application', onkeydown: onKey, onblur: () => select(null) });
  byId('times').before(chart.card);
  new ResizeObserver(() => chart.graph?.resize(chart.frame.clientWidth, chart.frame.clientHeight)).observe(chart.frame);
  return chart;
}

// ---- all charts

// A mean can fall back if a node fails or restarts. The newer points then replace the older ones.
function ascending(all) {
  const kept = [];
  for (const point of all.filter(p => known(p[axis]))) {
    while (kept.length > 0 && kept.at(-1)[axis] >= point[axis])
      kept.pop();
    kept.push(point);
  }
  return kept;
}

// Finished runs get a chart for each quantity.
function chartsOf(about) {
  const apart = chart => Object.entries(chart.series).map(([key, name]) =>
    ({ ...chart, id: key, series: { [key]: name }, title: TITLES[key] ?? chart.title }));

  return about.runs ? CHARTS.flatMap(apart) : CHARTS;
}

function linesOf(chart) {
  const lines = runs.flatMap(run => Object.entries(chart.series)
    .map(([key, name], i) => ({ run, key, name: run.name ?? name, tone: run.tone ?? TONES[i] })));

  return lines.filter(({ run, key }) => run.points.some(p => known(p[key])));
}

function alongAxis(run) {
  const points = ascending([...run.points, run.latest]);
  return { ...run, points, at: new Map(points.map(p => [p[axis], p])) };
}

export function showCurves(shown) {
  view = shown;
  runs = view.runs.map(alongAxis);
  places = [...new Set(runs.flatMap(run => [...run.at.keys()]))].sort((a, b) => a - b);
  charts ??= chartsOf(view.about).map(addCard);
  for (const button of byId('axis').children) {
    button.disabled = button.value !== axis && !runs.every(run => run.latest[button.value] > 0);
    button.ariaPressed = button.value === axis;
  }
  for (const chart of charts) {
    chart.lines = linesOf(chart);
    setText(chart.heading, chart.title ?? gapName(view.about));
    chart.frame.ariaLabel = `${chart.heading.textContent}. The arrow keys select a point.`;
    chart.card.hidden = chart.lines.length === 0;
  }
  byId('no-curves').hidden = places.length > 0;
  byId('marks').hidden = runs.every(run => run.marks.length === 0);
  visibleCharts().forEach(draw);
  select(selected < places.length ? selected : null);
}

// The readings replace the legend, whose inline styles the security policy forbids.
Dygraph.PLUGINS = Dygraph.PLUGINS.filter(plugin => plugin !== Dygraph.Plugins.Legend);
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => visibleCharts().forEach(draw));
for (const button of byId('axis').children)
  button.onclick = () => {
    axis = button.value;
    showCurves(view);
  };
