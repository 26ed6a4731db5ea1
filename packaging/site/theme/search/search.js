// Searches the sections of the manual. lunr.js defines `lunr`, and sections.js `SECTIONS`.
"use strict";

const RESULTS_MAX = 50;
const EXCERPT_CHARACTERS = 260;

// An option, key or fingerprint is found by each of its words.
lunr.tokenizer.separator = /[^\p{L}\p{N}]+/u;

const index = lunr(builder => {
    builder.ref("number");
    builder.field("title", {boost: 5});
    builder.field("page", {boost: 2});
    builder.field("text");
    SECTIONS.forEach((section, number) => builder.add({...section, number}));
});

function wordsOf(query) {
    return lunr.tokenizer(query).filter(lunr.stopWordFilter).map(String);
}

// Returns the sections that have all the words, best first. If there are none, the last word may be incomplete.
function sectionsWith(words) {
    const search = lastIsPrefix => index.query(query => words.forEach((word, i) => {
        const prefix = lastIsPrefix && i === words.length - 1;
        query.term(prefix ? `${word}*` : word, {presence: lunr.Query.presence.REQUIRED, usePipeline: !prefix});
    }));
    const found = words.length > 0 ? search(false) : [];
    return (found.length > 0 || words.length === 0 ? found : search(true)).map(result => SECTIONS[result.ref]);
}

// Sections with the exact text come first. That also finds what Lunr does not index, such as `--on` or `until`.
function find(query) {
    const has = text => text.toLowerCase().includes(query);
    const ranked = sectionsWith(wordsOf(query));
    const inTitle = (ranked.length > 0 ? ranked : SECTIONS).filter(section => has(section.title));
    const exact = section => has(section.text);
    const uses = section => section.text.toLowerCase().split(query).length;
    const unranked = SECTIONS.filter(exact).sort((a, b) => uses(b) - uses(a));
    return [...new Set([...inTitle, ...ranked.filter(exact), ...ranked, ...unranked])];
}

function element(tag, ...children) {
    const made = document.createElement(tag);
    made.append(...children);
    return made;
}

function excerpt(text, query) {
    const exact = query.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
    const stems = wordsOf(query).map(word => `\\b${lunr.stemmer(new lunr.Token(word))}\\w*`);
    const marked = new RegExp(`(${[exact, ...stems].join("|")})`, "i");
    const at = text.toLowerCase().includes(query) ? text.toLowerCase().indexOf(query) : text.search(marked);
    const from = text.lastIndexOf(" ", at - EXCERPT_CHARACTERS / 4) + 1;
    const to = from + EXCERPT_CHARACTERS;
    const parts = text.slice(from, to).split(marked).map((part, i) => i % 2 === 1 ? element("mark", part) : part);
    return element("p", from > 0 ? "… " : "", ...parts, to < text.length ? " …" : "");
}

function show(typed) {
    const query = typed.trim().toLowerCase().replace(/\s+/g, " ");
    const found = query ? find(query) : [];
    const count = found.length === 1 ? "1 section matches" : `${found.length} sections match`;
    document.getElementById("summary").textContent = !query ? "Type a word, an option, a key or a message."
        : found.length === 0 ? "No section has all these words. Try fewer."
        : found.length > RESULTS_MAX ? `${count}; these are the first ${RESULTS_MAX}.` : `${count}.`;
    document.getElementById("results").replaceChildren(...found.slice(0, RESULTS_MAX).map(section => {
        const link = element("a", section.title === section.page ? section.page : `${section.page} › ${section.title}`);
        link.href = section.location;
        return element("li", link, excerpt(section.text, query));
    }));
}

const input = document.querySelector("input");
input.value = new URLSearchParams(location.search).get("q") ?? "";
input.addEventListener("input", () => {
    history.replaceState(null, "", `?${new URLSearchParams({q: input.value})}`);
    show(input.value);
});
input.focus();
show(input.value);
