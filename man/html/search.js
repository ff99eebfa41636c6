// Full-text search in the array `sections` of sections.js. A result contains all words of the query.
"use strict";

const SHOWN = 50;
const input = document.querySelector("input");
const decoder = document.createElement("textarea");

function decode(html) {
    decoder.innerHTML = html;
    return decoder.value;
}

const entries = sections.map(([page, anchor, title, text]) => ({
    link: `${page}.html#${decode(anchor)}`,
    page: page.replace(/\.(\d)$/, "($1)"),
    title: title === "NAME" ? page.replace(/\.\d$/, "") : decode(title),
    text: decode(text),
}));

// An exact title ranks first, then a part of a title, then the density of the words in the text.
function score(entry, words) {
    const title = entry.title.toLowerCase();
    const all = `${entry.page} ${title} ${entry.text}`.toLowerCase();
    const weight = word => (title.includes(word) ? 10 : 0) + (all.split(word).length - 1) / Math.sqrt(all.length + 500);

    if (!words.every(word => all.includes(word)))
        return 0;
    return words.reduce((sum, word) => sum + weight(word), title === words.join(" ") ? 1000 : 0);
}

function element(name, ...children) {
    const node = document.createElement(name);

    node.append(...children);
    return node;
}

function render(entry, word) {
    const start = entry.text.lastIndexOf(" ", entry.text.toLowerCase().indexOf(word) - 100) + 1;
    const link = element("a", `${entry.title} in ${entry.page}`);

    link.href = entry.link;
    return [element("dt", link), element("dd", `${entry.text.slice(start, start + 250)} ...`)];
}

function search() {
    const words = input.value.toLowerCase().split(/\s+/).filter(Boolean);
    const found = entries.map(entry => ({ entry, score: score(entry, words) })).filter(hit => hit.score > 0);
    const best = found.sort((a, b) => b.score - a.score).slice(0, SHOWN);

    document.getElementById("count").textContent = words.length > 0 ? `${best.length} of ${found.length} results` : "";
    document.getElementById("results").replaceChildren(...best.flatMap(hit => render(hit.entry, words[0])));
}

input.value = new URLSearchParams(location.search).get("q") ?? "";
input.addEventListener("input", search);
search();
