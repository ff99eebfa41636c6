// The share of each site in the results of a robust aggregator.
import { byId, element, percent, setText } from './format.js';

const SOURCES = {
  run: 'From the reports of all honest nodes.',
  node: 'In the results of this node. It sees only its neighbours, and other nodes may see other shares.',
  status: 'As reported by the nodes.',
};

// The bar is the share, and the line across it is the weight.
function barOf({ share, weight }, most) {
  const bar = element('span', 'share'), line = element('span', 'weight');

  bar.style.width = `${100 * share / most}%`;
  line.style.left = `${100 * weight / most}%`;
  return element('td', 'gauge', element('div', '', bar, line));
}

function rowOf(site, about, most) {
  const attacks = about.attackers.includes(site.rank);
  const note = attacks ? 'simulated attacker' : site.left_out ? 'left out' : '';
  const name = element('td', '', `${about.labels[site.rank]} `, element('span', 'note', note));

  return element('tr', attacks ? 'attacker' : site.left_out ? 'warning' : 'first', name, barOf(site, most),
                 ...['weight', 'share', 'clipped', 'rejected'].map(key => element('td', '', percent(site[key]))));
}

export function showShares({ about, shares }) {
  const most = d3.max(shares, site => Math.max(site.share, site.weight));

  byId('shares').hidden = shares.length === 0;
  setText(byId('shares-note'), `${SOURCES[about.command]} A small share may only mean that the site has different data.`);
  byId('sites').replaceChildren(...shares.map(site => rowOf(site, about, most)));
}
