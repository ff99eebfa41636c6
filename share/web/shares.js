// How a robust aggregator treats each site, and which ones it cuts back.
import { byId, element, percent, plural, setText } from './format.js';

const SOURCES = {
  run: 'From the reports of all honest nodes.',
  node: 'In the results of this node. It sees only its neighbours, and other nodes may see other shares.',
  status: 'As reported by the nodes.',
};
const LEGEND = 'Clipped is the fraction of a site\'s vectors that were shortened, and Rejected the fraction of their entries ' +
  'that were discarded. A site that is cut back may only have different data, and an attacker may pass unmarked.';
const NAMED_MAX = 8;

// The bar is not the share, because with cgc an honest site with a short gradient has the smallest one.
function barOf({ clipped, rejected }) {
  const bar = element('span', '');

  bar.style.width = `${100 * Math.min(1, clipped + rejected)}%`;
  return element('td', 'gauge', element('div', '', bar));
}

function rowOf(site, about) {
  const attacks = about.attackers.includes(site.rank);
  const notes = [attacks && 'simulated attacker', site.left_out ? 'left out' : site.cut_back && 'cut back'];
  const name = element('td', '', `${about.labels[site.rank]} `, element('span', 'note', notes.filter(Boolean).join(', ')));
  const cause = site.cut_back && (site.clipped > site.rejected ? 'clipped' : 'rejected');

  return element('tr', [attacks && 'attacker', site.cut_back && 'warning'].filter(Boolean).join(' '), name, barOf(site),
                 ...['weight', 'share', 'clipped', 'rejected'].map(key => element('td', key === cause ? 'cause' : '', percent(site[key]))));
}

function finding({ attackers, labels }, shares) {
  const list = ranks => ranks.length > NAMED_MAX ? plural(ranks.length, 'node') : ranks.map(rank => labels[rank]).join(', ');
  const cut = shares.filter(site => site.cut_back).map(site => site.rank);
  const passed = shares.filter(site => !site.cut_back && attackers.includes(site.rank)).map(site => site.rank);
  const found = cut.length > 0 ? `The aggregator cuts back ${list(cut)}.` : 'The aggregator cuts back no node in most rounds.';

  return passed.length === 0 ? found
    : `${found} The simulated attack by ${list(passed)} is not cut back in most rounds.`;
}

export function showShares({ about, shares }) {
  byId('shares').hidden = shares.length === 0;
  setText(byId('cut-back'), finding(about, shares));
  setText(byId('shares-note'), `${SOURCES[about.command]} ${LEGEND}`);
  byId('sites').replaceChildren(...shares.map(site => rowOf(site, about)));
}
