// Receives the events of a run, and passes them to the parts of the page. p2popt-web(7) describes the events.
import { showCurves } from './curves.js';
import { byId, count, plural, setText } from './format.js';
import { showGraph } from './graph.js';
import { addLog, showFigures, showSettings, showSummary, showTimes } from './panels.js';
import { showRuns } from './runs.js';
import { showShares } from './shares.js';

const TONES = { good: 'reached', bad: 'failed', plain: 'over' };
// For a run without a status, because it has ended before its first round.
const ENDS = {
  stopped: ['over', 'Stopped'],
  left: ['over', 'Left the swarm'],
  failed: ['failed', 'Failed'],
  closed: ['silent', 'Disconnected'],
};

const events = new EventSource(`events${location.search}`);
let run;

// With a robust aggregator, no node can end the run of the others.
const endsTogether = ({ rank, tolerated }) => rank === null || tolerated === 0;

// ---- the state

const isDisconnected = () => !run || run.end === 'closed' || (!run.end && events.readyState !== EventSource.OPEN);

function currentState() {
  const some = state => run.nodes.some(node => node.state === state);

  if (isDisconnected())
    return ENDS.closed;
  if (run.summary?.status)
    return [TONES[run.summary.tone] ?? 'over', run.summary.status[0].toUpperCase() + run.summary.status.slice(1)];
  if (run.end || (some('ended') && !some('running') && !some('connecting')))
    return ENDS[run.end] ?? ['over', 'Ended'];
  if (run.nodes.every(node => ['silent', 'failed'].includes(node.state)) && some('silent'))
    return ['silent', 'No node is replying'];
  if (run.stopping)
    return ['connecting', 'Stopping'];
  return some('running') && (run.latest.round || !some('connecting')) ? ['running', 'Running'] : ['connecting', 'Starting'];
}

// If no node replies, the state says so already.
function showMissing() {
  const inState = state => run.nodes.filter(node => node.state === state).length;
  const silent = inState('silent') < run.nodes.length ? inState('silent') : 0;
  const missing = Math.max(inState('failed') + silent, run.latest.missing ?? 0);

  byId('missing').hidden = missing === 0;
  setText(byId('missing'), `${count(missing)} of ${plural(run.nodes.length, 'node')} missing`);
}

// Such a node looks healthy, because its models keep converging on its earlier rows.
function showRefusedReloads() {
  const ranks = run.nodes.flatMap((node, rank) => node.refused_reload ? [rank] : []);

  byId('stale').hidden = ranks.length === 0;
  setText(byId('stale'), `Reload refused at node ${ranks.join(', ')}`);
}

function showState() {
  const [tone, text] = currentState();

  byId('state').className = `mark ${tone}`;
  setText(byId('state'), text);
  byId('stop').disabled = text !== 'Running' && text !== 'Starting';
  if (byId('stop').disabled)
    byId('question').close();
  document.body.classList.toggle('missed', run?.summary?.tone === 'bad');
  document.title = `${text} · ${run?.about.name || 'p2popt'}`;
}

// ---- events

function consequence(about) {
  const files = about.command === 'status' ? 'A node writes its result if it has an output folder.'
    : about.output ? `The result will be written to ${about.output}.` : 'No result will be written, because --output was not given.';

  return endsTogether(about) ? `All nodes stop after the same round. ${files}`
    : `Only node ${about.rank} stops, because the aggregator tolerates Byzantine nodes. The other nodes continue. ${files}`;
}

// Each connection begins with the whole history.
function begin(about) {
  run = { about, points: [] };
  byId('log').replaceChildren();
  showSettings(about);
  setText(byId('consequence'), consequence(about));
}

function take(event) {
  const asRunPoint = point => ({ bytes_per_node: point?.bytes_sent, objective: point?.local_objective, ...point });
  const allEnded = run.about.command === 'status' ? Boolean(event.summary)
    : ['tolerance', 'rounds', 'stopped'].includes(event.end) && endsTogether(run.about);

  run.end = event.end;
  run.summary = event.summary;
  run.shares = event.shares;
  run.latest = asRunPoint(event.latest);
  run.points.push(...event.points.map(asRunPoint));
  run.marks = event.marks.map(mark => ({ ...mark, point: asRunPoint(mark.point) }));
  run.nodes = event.nodes.map(node => allEnded && node.state === 'running' ? { ...node, state: 'ended' } : node);
  run.edges = event.edges.map(([i, j, state, forth, back, why]) =>
    ({ i, j, state: allEnded && state === 'live' ? 'gone' : state, forth, back, why }));

  // The page of `status` outlives the nodes that it has stopped.
  const stopped = endsTogether(run.about) ? run.nodes : [run.nodes[run.about.rank]];
  run.stopping &&= run.about.command !== 'status' || stopped.some(node => ['running', 'connecting'].includes(node.state));
}

// The page no longer knows what the nodes that were running do.
function showDisconnection() {
  showState();
  if (!run || !isDisconnected())
    return;
  run.nodes = run.nodes.map(node => ['ended', 'failed'].includes(node.state) ? node : { ...node, state: 'unknown' });
  run.edges = run.edges.map(({ i, j }) => ({ i, j, state: 'unknown' }));
  showGraph(run);
}

// A member can report any number. Near the limits of floating point, the ticks of a chart could not be computed.
const MAGNITUDE_MAX = 1e300;
const plottable = (key, x) => typeof x !== 'number' ? x
  : Math.abs(x) < 1 / MAGNITUDE_MAX ? 0 : Math.max(-MAGNITUDE_MAX, Math.min(x, MAGNITUDE_MAX));

events.onerror = showDisconnection;
events.onmessage = message => {
  const event = JSON.parse(message.data, plottable);

  // Another command has taken over the address, and needs other charts.
  if (run && event.about && event.about.command !== run.about.command)
    return location.reload();
  // After "closed", the page tries to connect again, because a node that reloads its data comes back.
  if ((event.end && event.end !== 'closed') || event.about?.runs)
    events.close();
  if (event.about?.runs)
    return showRuns(event.about);
  if (event.about)
    begin(event.about);
  take(event);
  showState();
  showMissing();
  showRefusedReloads();
  showSummary(run);
  showFigures(run);
  showTimes(run);
  showCurves({ about: run.about, runs: [run] });
  showGraph(run);
  showShares(run);
  addLog(event.log);
};

// ---- the stop button

async function stop() {
  const reply = await fetch(`stop${location.search}`, { method: 'POST', headers: { 'X-Requested-With': 'p2popt' } });

  if (!reply.ok)
    throw new Error(await reply.text());
  run.stopping = true;
  byId('question').close();
  showState();
}

byId('stop').onclick = () => {
  setText(byId('refusal'), '');
  byId('question').showModal();
};
byId('cancel').onclick = () => byId('question').close();
byId('confirm').onclick = () => stop().catch(error => setText(byId('refusal'), `The request failed: ${error.message}`));
