// Finished runs: a table with their last points, which is also the legend of the charts.
import { showCurves } from './curves.js';
import { byId, bytes, count, duration, element, known, percent, plural, real, setText } from './format.js';

const COLUMNS = [
  ['round', 'Rounds', count], ['gap', 'Suboptimality', real], ['objective', 'Loss', real], ['accuracy', 'Accuracy', percent],
  ['bytes_per_node', 'Sent per node', bytes], ['seconds', 'Time', duration],
];
const TONES = 7, NAME_MAX = 16;

// Repetitions have equal labels, and share a colour. The charts use numbers instead of long labels.
function named(runs) {
  const labels = [...new Set(runs.map(run => run.label))];
  const numbered = labels.some(label => label.length > NAME_MAX);

  return runs.map(run => {
    const i = labels.indexOf(run.label);
    return { ...run, latest: run.points.at(-1), tone: `run${i % TONES}`, dashed: Math.floor(i / TONES) % 2 === 1,
             name: numbered ? `${i + 1}:` : run.label, heading: numbered ? `${i + 1}: ${run.label}` : run.label };
  });
}

function rowOf(run, columns) {
  const { missing } = run.latest;
  const problems = [run.failed && 'the run failed', missing > 0 && `${plural(missing, 'node')} missing at the end`];
  const name = element('div', 'name', element('h3', `mark ${run.tone}${run.dashed ? ' dashed' : ''}`, run.heading),
                       element('p', 'absence', problems.filter(Boolean).join('; ')));
  const figure = ([key, title, format]) => element('div', '', element('dt', '', title), element('dd', key, format(run.latest[key])));

  return element('div', 'run', name, element('dl', '', ...columns.map(figure)));
}

export function showRuns(about) {
  const runs = named(about.runs), incomplete = runs.filter(run => run.latest.missing > 0).length;
  const failed = runs.filter(run => run.failed).length;
  const problems = [failed > 0 && `${plural(failed, 'run')} failed`, incomplete > 0 && `Nodes missing in ${plural(incomplete, 'run')}`];
  const columns = COLUMNS.filter(([key]) => runs.some(run => known(run.latest[key]) && (key !== 'seconds' || run.latest[key] > 0)));

  for (const id of ['stop', 'settings', 'figures', 'swarm', 'times', 'journal'])
    byId(id).hidden = true;
  document.body.className = 'finished';
  document.title = `${plural(runs.length, 'run')} · p2popt`;
  setText(byId('command'), about.command);
  byId('state').className = 'mark over';
  setText(byId('state'), plural(runs.length, 'run'));
  byId('missing').hidden = incomplete + failed === 0;
  setText(byId('missing'), problems.filter(Boolean).join(' · '));
  byId('runs').hidden = false;
  byId('runs').replaceChildren(...runs.map(run => rowOf(run, columns)));
  showCurves({ about, runs });
}
