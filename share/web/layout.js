// Places the nodes of a graph in a rectangle. A layout has:
//   points   [x, y] of each node, in pixels
//   spacing  minimum distance between two nodes
//   reach    if set: a longer edge leaves the picture at one side and returns at the other, as on a torus

const CIRCLE_MAX = 80, FORCE_MAX = 2000, FORCE_EDGES_MAX = 20000;

function circle(count, hub, width, height) {
  const outer = count - (hub ? 1 : 0), radius = Math.min(width, height) / 2 - (count > 32 ? 14 : 28);
  const first = outer === 2 ? -Math.PI / 2 : 0, drop = outer % 2 * (1 - Math.cos(Math.PI / outer)) / 2;
  const at = (x, y) => [width / 2 + radius * x, height / 2 + radius * (y + drop)];
  const points = d3.range(outer).map(i => first + 2 * Math.PI * i / outer).map(a => at(Math.sin(a), -Math.cos(a)));
  return {
    points: hub ? [at(0, 0), ...points] : points,
    spacing: 2 * radius * Math.sin(Math.PI / Math.max(outer, 6)),
  };
}

function grid(count, columns, width, height) {
  const dx = width / (columns + 0.4), dy = height / (Math.ceil(count / columns) + 0.4);
  const points = d3.range(count).map(i => [(i % columns + 0.7) * dx, (Math.floor(i / columns) + 0.7) * dy]);
  return { points, spacing: Math.min(dx, dy), reach: 1.1 * Math.max(dx, dy) };
}

// A circle that is too long is folded: it winds down in rows, and returns along the left side.
function foldedCircle(count, width, height) {
  const rows = 2 * Math.ceil(Math.sqrt(count * height / width / 6)), gap = height / rows;
  const arc = (x, y, from, to) => d3.range(13).map(k => Math.PI * (from + (to - from) * k / 12))
    .map(angle => [x + gap / 2 * Math.sin(angle), y - gap / 2 * Math.cos(angle)]);
  const turns = d3.range(1, rows).flatMap(k => k % 2 ? arc(width - gap, k * gap, 0, 1) : arc(2 * gap, k * gap, 0, -1));
  const line = [[gap, gap / 2], ...turns, ...arc(gap, height - gap, 1, 1.5), ...arc(gap, gap, 1.5, 2)];

  let length = 0;
  const lengths = [0, ...d3.pairs(line).map(([a, b]) => length += Math.hypot(b[0] - a[0], b[1] - a[1]))];
  const along = d3.scale.linear().domain(lengths).range(line);
  return { points: d3.range(count).map(i => [...along(i * length / count)]), spacing: 0.9 * length / count };
}

// Returns the number of columns if the graph is a grid or a torus.
function latticeColumns(count, edges) {
  const fits = c => ([i, j]) => j - i === c || j - i === count - c ||
    (j - i === 1 && j % c > 0) || (j - i === c - 1 && i % c === 0);
  return edges.filter(([i]) => i === 0).map(([, j]) => j)
    .find(c => c > 1 && count % c === 0 && edges.length > count && edges.every(fits(c)));
}

function simulate(count, edges) {
  const nodes = d3.range(count).map(i => ({ x: 9 * i ** 0.5 * Math.cos(2.4 * i), y: 9 * i ** 0.5 * Math.sin(2.4 * i) }));
  const links = edges.map(([source, target]) => ({ source, target }));
  const force = d3.layout.force().nodes(nodes).links(links).charge(-120).theta(1.2)
    .linkStrength(Math.min(1, count / edges.length)).start();
  for (let k = 0; k < (count > 200 ? 80 : 300); k++)
    force.tick();
  force.stop();
  return nodes;
}

// Forces do not prevent overlaps, so each node takes the nearest free cell of a grid.
function snap(nodes, width, height) {
  const wanted = Math.max(2 * nodes.length, 200), columns = Math.ceil(Math.sqrt(wanted * width / height));
  const { points: free, spacing } = grid(columns * Math.ceil(wanted / columns), columns, width, height);
  const x = d3.scale.linear().domain(d3.extent(nodes, n => n.x)).range([0, width]);
  const y = d3.scale.linear().domain(d3.extent(nodes, n => n.y)).range([0, height]);
  return { points: nodes.map(n => free.splice(nearest(free, [x(n.x), y(n.y)]), 1)[0]), spacing };
}

export function nearest(points, [x, y]) {
  const distance = i => (points[i][0] - x) ** 2 + (points[i][1] - y) ** 2;
  return points.reduce((best, _, i) => distance(i) < distance(best) ? i : best, 0);
}

// Returns a function from (width, height) to a layout. An edge is [i, j] with i < j.
export function chooseLayout(count, edges) {
  const chain = edges.filter(([i, j]) => j - i === 1).length === count - 1;
  const star = count > 3 && edges.every(([i]) => i === 0);
  const columns = latticeColumns(count, edges);

  if (columns)
    return (w, h) => grid(count, columns, w, h);
  if (count <= 8 || (count <= CIRCLE_MAX && (chain || star)))
    return (w, h) => circle(count, star, w, h);
  if (chain || count > FORCE_MAX || edges.length > FORCE_EDGES_MAX)
    return (w, h) => foldedCircle(count, w, h);
  const nodes = simulate(count, edges);
  return (w, h) => snap(nodes, w, h);
}
