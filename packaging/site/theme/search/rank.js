// Ranks the sections of the manual for a question in plain English, or for a name such as an option or a rule.
//
// Each word of the query scores by its rarity, and by where a section has it (BM25, with a term for each field). A
// section gains if it has most of the words, has them in one passage or side by side, or if its page is about them.
// Lunr only stems the words.
"use strict";

const STOP_WORDS = new Set(`a about across actually against also am an and any anything are as at be been being but by
    can could d did didn do does doesn doing don even ever exactly for from get gets getting give gives got had happen
    happens has have how i if in instead into is isn it its just know like ll m make makes many me mean means much
    multiple my need of on or our please possible re really s say says see several shall should so some someone
    something t tell than that the their them then there these they this those to us use used using ve want was way we
    were what whats when where whether which who why will with would you your`.split(/\s+/));

// Words that stand for each other, at a discount: forms that the stemmer does not join, and the field's synonyms.
const SYNONYMS = `fail failure red, recover recovery, lose lost loss, find found, write written wrote,
    slow latency delay lag, fast faster speed quick, compare comparison difference diff versus vs, choose pick select,
    application app service program, container image docker, kubernetes k8s pod statefulset, member node,
    directory folder dir, flag option setting, configuration config, tls ssl mtls certificate cert, authentication auth,
    ignore accept suppress skip silence exclude allowlist, replay reproduce repro rerun repeat,
    shrink minimize minimise reduce smaller, crash kill die, partition isolate split, pause freeze hang,
    skew drift offset, stall stuck hang, outage downtime unavailable, metric measure,
    deterministic determinism nondeterministic, flaky intermittent, backup snapshot, remove delete,
    diagnose diagnosis checkup, repair fix, cause culprit, chart graph plot picture visualize, debug debugger gdb,
    site region datacenter zone, arm arm64 aarch64, macos mac, ci pipeline, nightly night, result verdict,
    create new write, install installation setup, script runbook playbook, old older earlier previous, guarantee prove,
    assert assertion expect expectation, verify check validate, duration long cost, implement write, drop loss,
    limit limitation cannot unsupported, parallel concurrent, parallel shard distribute split,
    machine runner host computer laptop, cancel interrupt abort, resume continue, status code, space full quota,
    downgrade rollback roll, rotate renew, corrupt damage bitrot, dead broken failed, failover election, election elect,
    random chaos nemesis, client workload traffic load, log trace, inspect look examine view, export save dump extract,
    report html, memory ram oom, requirement prerequisite dependency, error message warning, start begin tutorial,
    custom own, store database system, driver adapter, bug defect issue, real genuine actual, rule invariant property,
    lock mutex, interactive manually, wipe erase, reboot restart, ubuntu debian fedora distribution linux,
    python pytest, go golang, version release, ci github gitlab jenkins, fault inject, vary parameter matrix,
    unsafe violation`;

// What a word scores in each place. Many uses in a section's text approach 1.6.
const WEIGHTS = {
    title: 1.9,
    wholeTitle: 0.6, // the part of that which depends on how much of the title the query has
    context: 0.55, // the page's title, and the headings above the section
    links: 0.65, // the links that lead to the section
    page: 0.6, // a page that is about the word
    passage: 0.4, // the passage that has most of the query
    pair: 0.45, // beside the next word of the query
    titlePair: 0.4,
    code: 0.4, // a use in an example, against one in the text
    aside: 0.6, // a word that no heading of the manual has, against one that names a topic
    synonym: 0.55, // for a word that a heading has
    translation: 0.85, // a synonym for any other word
    mention: 0.45, // how much of a word a section covers by merely having it
};
const KIND_WEIGHTS = {guide: 1.1, manual: 1, background: 0.9, overview: 0.8, server: 0.72, catalogue: 0.8, other: 0.75};
// Each further result from one page counts this much less, so that no page fills the top of the list.
const REPEAT_WEIGHTS = {written: 0.93, catalogue: 0.8};
const USUAL_WORDS = 120; // in a section
const RARITY_MAX = 4.2; // the rarest word of a question is often incidental

const stems = new Map([["quorated", "quorated"]]); // the server is not the testbed

function stem(word) {
    if (!stems.has(word)) {
        stems.set(word, String(lunr.stemmer(new lunr.Token(word))));
    }
    return stems.get(word);
}

// An option, key or fingerprint is found by each of its words. A version is one word.
function wordsOf(text) {
    const words = text.toLowerCase().replace(/\bcan['’]?t\b/g, "cannot").match(/\d+(?:\.\d+)+|[\p{L}\p{N}]+/gu);
    return (words ?? []).filter(word => !STOP_WORDS.has(word));
}

function termsOf(text) {
    return wordsOf(text).map(stem);
}

// Returns how often each term occurs, and each pair of neighbours.
function countTerms(texts) {
    const counts = new Map();
    const add = key => counts.set(key, (counts.get(key) ?? 0) + 1);
    for (const terms of texts.map(termsOf)) {
        terms.forEach(add);
        terms.slice(1).forEach((term, i) => add(`${terms[i]} ${term}`));
    }
    return counts;
}

function textOf(section) {
    return [...section.passages, section.code].join(" ");
}

// Returns for each page how much it is about each term, from 0 to 1.
function topicsOfPages(documents) {
    const pages = new Map();
    for (const {section, text, title, length} of documents) {
        const page = pages.get(section.page) ?? {counts: new Map(), length: 0};
        pages.set(section.page, page);
        page.length += length;
        text.forEach((count, term) => page.counts.set(term, (page.counts.get(term) ?? 0) + count));
        title.forEach((count, term) => page.counts.set(term, (page.counts.get(term) ?? 0) + 3 * count));
    }
    return new Map([...pages].map(([name, {counts, length}]) => [name, term => {
        const count = counts.get(term) ?? 0;
        return count / (count + 2 + length / 400);
    }]));
}

class Ranking {
    constructor(sections) {
        this.documents = sections.map(section => ({
            section,
            title: countTerms([section.title]),
            titleTerms: termsOf(section.title),
            context: countTerms([section.page, ...section.parents]),
            links: countTerms(section.links),
            text: countTerms(section.passages),
            code: countTerms([section.code]),
            passages: section.passages.map(passage => new Set(termsOf(passage))),
            length: wordsOf(section.passages.join(" ")).length + WEIGHTS.code * wordsOf(section.code).length,
            plain: `${section.title} ${textOf(section)}`.toLowerCase(),
        }));
        // The many short entries of the catalogues would make every word look rare, so each counts as a fraction.
        this.total = 0;
        this.frequencies = new Map();
        for (const {section, plain} of this.documents) {
            const share = section.kind === "catalogue" ? 0.15 : 1;
            this.total += share;
            for (const term of new Set(termsOf(plain))) {
                this.frequencies.set(term, (this.frequencies.get(term) ?? 0) + share);
            }
        }
        const written = this.documents.filter(({section}) => section.kind !== "catalogue");
        this.topics = new Set(written.flatMap(({titleTerms}) => titleTerms));
        this.pages = topicsOfPages(written);
        this.synonyms = SYNONYMS.split(",").map(termsOf);
    }

    rarity(term) {
        return Math.min(RARITY_MAX, Math.log(1 + this.total / (1 + (this.frequencies.get(term) ?? 0))));
    }

    // Returns for each word of the query its rarity, and the terms that stand for it, with their weights.
    conceptsOf(query) {
        const words = wordsOf(query).filter((word, i, all) => all.findIndex(other => stem(other) === stem(word)) === i);
        return words.flatMap((word, i) => {
            const term = stem(word);
            const synonyms = this.synonyms.filter(group => group.includes(term)).flat();
            const isIncomplete = i === words.length - 1 && !this.frequencies.has(term) && synonyms.length === 0;
            const completions = isIncomplete ? [...stems.keys()].filter(full => full.startsWith(word)).map(stem) : [];
            const terms = [term, ...synonyms, ...completions].filter(other => this.frequencies.has(other));
            if (terms.length === 0) {
                return [];
            }
            // A rare word with a common synonym says little more than that synonym.
            const least = Math.min(...terms.map(other => this.rarity(other)));
            const rarity = Math.min(this.rarity(terms[0]), least + 1.5);
            const discount = this.topics.has(term) ? WEIGHTS.synonym : WEIGHTS.translation;
            const weightOf = other => other === term ? 1 : discount * Math.min(1, this.rarity(other) / rarity);
            return [{rarity: rarity * (terms.some(other => this.topics.has(other)) ? 1 : WEIGHTS.aside),
                terms: [...new Set(terms)].map(other => ({term: other, weight: weightOf(other)}))}];
        });
    }

    score(document, concepts) {
        const best = (concept, value) => Math.max(...concept.terms.map(({term, weight}) => weight * value(term)));
        const sum = value => concepts.reduce((total, concept) => total + concept.rarity * best(concept, value), 0);
        const within = terms => sum(term => Number(terms.has(term)));
        const fields = [document.title, document.context, document.links, document.text, document.code];
        const has = term => fields.some(terms => terms.has(term));
        if (!concepts.some(({terms}) => terms.some(({term}) => has(term)))) {
            return 0;
        }
        const onPage = this.pages.get(document.section.page) ?? (() => 0);
        const damping = 1.2 * (0.45 + 0.55 * document.length / USUAL_WORDS);
        const inText = term => {
            const count = (document.text.get(term) ?? 0) + WEIGHTS.code * Math.min(3, document.code.get(term) ?? 0);
            return 1.6 * count / (count + damping);
        };
        const covers = term => document.title.has(term) ? 1
            : has(term) ? Math.min(1, WEIGHTS.mention + inText(term) / 4) : WEIGHTS.mention * onPage(term);
        const coverage = sum(covers) / sum(() => 1);
        const asked = concepts.flatMap(({terms}) => terms.map(({term}) => term));
        const titleShare = document.titleTerms.filter(term => asked.includes(term)).length
            / Math.max(1, document.titleTerms.length);
        const pairsWithin = terms => concepts.slice(1).reduce((total, second, i) => {
            const adjacent = best(concepts[i], a => best(second, b => Number(terms.has(`${a} ${b}`))));
            return total + adjacent * (concepts[i].rarity + second.rarity) / 2;
        }, 0);
        return coverage * (sum(inText)
            + WEIGHTS.title * within(document.title) * (1 - WEIGHTS.wholeTitle * (1 - titleShare))
            + WEIGHTS.context * within(document.context)
            + WEIGHTS.page * sum(onPage)
            + WEIGHTS.links * within(document.links)
            + WEIGHTS.passage * Math.max(0, ...document.passages.map(within))
            + WEIGHTS.pair * Math.max(pairsWithin(document.text), WEIGHTS.code * pairsWithin(document.code))
            + WEIGHTS.titlePair * pairsWithin(document.title));
    }

    // Returns the sections that match, best first.
    find(typed) {
        const query = typed.trim().toLowerCase().replace(/\s+/g, " ");
        const concepts = this.conceptsOf(query);
        const names = query.match(/--[\w-]+|\w+(?:[-/_:]\w+)+/g) ?? [];
        const scored = this.documents.map(document => {
            const title = document.section.title.toLowerCase();
            // The exact text also finds a query of stop words, such as `--on`.
            const hasQuery = query !== "" && document.plain.includes(query);
            const hasName = names.some(name => document.plain.includes(name));
            const factor = title === query ? 4 : names.some(name => name === title) ? 2 : hasQuery || hasName ? 1.3 : 1;
            const score = this.score(document, concepts) + (hasQuery ? 0.1 : 0);
            return {section: document.section, score: score * factor * KIND_WEIGHTS[document.section.kind]};
        });
        return varied(scored.filter(({score}) => score > 0));
    }
}

// Returns the description of a catalogue's entry, without a remark in parentheses and the other cells of its row.
function leadOf(section) {
    return textOf(section).split(/ · | \(/)[0];
}

// Orders the results, and omits those that repeat a better one, such as an option that several commands have.
function varied(results) {
    const byScore = (a, b) => b.score - a.score;
    const seen = new Set();
    const counts = new Map();
    return results.sort(byScore).flatMap(({section, score}) => {
        // A key that several mappings have is one entry, even if its type or example differs between them.
        const content = section.kind === "catalogue" ? `${section.page} ${section.title} ${leadOf(section)}`
            : `${section.title} ${textOf(section)}`;
        if (seen.has(section.location) || seen.has(content)) {
            return [];
        }
        seen.add(section.location).add(content);
        const earlier = counts.get(section.page) ?? 0;
        counts.set(section.page, earlier + 1);
        const weight = section.kind === "catalogue" ? REPEAT_WEIGHTS.catalogue : REPEAT_WEIGHTS.written;
        return [{section, score: score * weight ** earlier}];
    }).sort(byScore).map(({section}) => section);
}

const rankings = new Map();

// Searches the users' pages, or with `everything` also those for contributors and the bug reports.
function search(query, everything) {
    if (!rankings.has(everything)) {
        rankings.set(everything, new Ranking(SECTIONS.filter(section => everything || section.kind !== "other")));
    }
    return rankings.get(everything).find(query);
}
