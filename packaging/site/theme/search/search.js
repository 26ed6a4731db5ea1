// The page of the search. sections.js defines `SECTIONS`, and rank.js `search`.
"use strict";

const RESULTS_MAX = 30;
const EXCERPT_CHARACTERS = 260;

function element(tag, ...children) {
    const made = document.createElement(tag);
    made.append(...children);
    return made;
}

// Shows the passage that has the most words of the query, with these words marked.
function excerpt(section, query) {
    const wanted = new Set(termsOf(query));
    const hits = text => new Set(termsOf(text).filter(term => wanted.has(term))).size;
    const passages = [...section.passages, section.code];
    const counts = passages.map(hits);
    const inProse = Math.max(0, ...counts.slice(0, -1));
    const text = passages.slice(counts.indexOf(inProse || Math.max(...counts))).join(" ");
    const word = /([\p{L}\p{N}]+)/gu;
    const at = [...text.matchAll(word)].find(match => hits(match[0]) > 0)?.index ?? 0;
    const from = at < EXCERPT_CHARACTERS / 2 ? 0 : text.lastIndexOf(" ", at - EXCERPT_CHARACTERS / 4) + 1;
    const to = from + EXCERPT_CHARACTERS;
    const parts = text.slice(from, to).split(word).map(part => hits(part) > 0 ? element("mark", part) : part);
    return element("p", from > 0 ? "… " : "", ...parts, to < text.length ? " …" : "");
}

function show(query, everything) {
    const found = search(query, everything);
    const count = found.length === 1 ? "1 section matches" : `${found.length} sections match`;
    document.getElementById("summary").textContent = !query.trim() ? "Type a question, an option, a key or a message."
        : found.length === 0 ? "No section has any of these words."
        : found.length > RESULTS_MAX ? `The best ${RESULTS_MAX} sections:` : `${count}.`;
    document.getElementById("results").replaceChildren(...found.slice(0, RESULTS_MAX).map(section => {
        const link = element("a", [...new Set([section.page, ...section.parents, section.title])].join(" › "));
        link.href = section.location;
        return element("li", link, excerpt(section, query));
    }));
}

const [input, checkbox] = document.querySelectorAll("input");
const parameters = new URLSearchParams(location.search);
input.value = parameters.get("q") ?? "";
checkbox.checked = parameters.has("all");
document.addEventListener("input", () => {
    history.replaceState(null, "", `?${new URLSearchParams({q: input.value})}${checkbox.checked ? "&all" : ""}`);
    show(input.value, checkbox.checked);
});
input.focus();
show(input.value, checkbox.checked);
