"""Makes docs/reference/keys.md from the definitions of `quorate scenario schema`.

A default is the end of a key's description, after "; default: ". An example is the first short use of the key in a
shipped scenario or in the manual, or else a value of its type. A key that several tables share has its row only in the
first."""

import sys
import textwrap

import yaml

from manual import ROOT, blocks, user_pages

HEAD = """# Scenario keys

This page lists every key of a scenario file, beginning with [those at the top level](#scenario).
[Scenario files](scenarios.md) explains how they work together. A key without a default has no effect if you omit it.
A placeholder such as `"${timeout}"` can replace any value; the key `vary` lists what it stands for.
"""
# For each plain type: its name on the page, what it looks like, and a value that suits any key.
TYPES = {
    "text": ("text", "a string", None),
    "texts": ("texts", "a string, or a list of strings", None),
    "nothing": ("nothing", "the key is written without a value", None),
    "bool": ("boolean", "`true` or `false`", "true"),
    "duration": ("duration", "`300ms`, `5s`, `2m`, `1h`", "1s"),
    "signed": ("signed duration", "also `-30s`", "-30s"),
    "span": ("span", 'a duration, or a range to pick one from at random: `1s..3s`; in `expect`, `"<= 3s"`', "1s"),
    "comparison": ("comparison", '`3`, `"<= 2"`, `">= 99.9%"`', '"<= 2"'),
    "percent": ("percent", "`5%`, `0.1%`", "5%"),
    "size": ("size", "`100B`, `4KiB`, `1.5MB`", "4KiB"),
    "bandwidth": ("bandwidth", "`1MiB/s`, `4Mbit/s`", "1MiB/s"),
    "frequency": ("frequency", "`20/s`, `6/min`, `1/10s`; with `open`, clients do not wait for responses", "20/s"),
    "arrow": ("arrow", "`n1 -> n2`, `n1 <-> n2`, `leader -> others`", "n1 -> n2"),
}
# The flags are those of the server, which has its own help.
ELSEWHERE = {"flags": "scenarios.md#flags", "effect": "runbooks.md#effects"}
EXAMPLE_MAX = 70


def flow(node):
    """Returns a node of YAML as one line."""
    if isinstance(node, yaml.MappingNode):
        return "{" + ", ".join(f"{flow(key)}: {flow(value)}" for key, value in node.value) + "}"
    if isinstance(node, yaml.SequenceNode):
        return "[" + ", ".join(map(flow, node.value)) + "]"
    if not node.style and not set(node.value) & set(",{}[]"):
        return node.value
    return yaml.dump(node.value, default_style='"', width=sys.maxsize).strip()


def required(definition):
    return [names["anyOf"][0]["required"][0] for names in definition.get("allOf", [])]


def rank(example):
    return "${" in example, max(len(example), EXAMPLE_MAX)


class Reference:
    def __init__(self, definitions):
        self.definitions = definitions
        self.tables = ["scenario"]
        self.examples = {}
        self.first_table = {}  # for each row without its example, the table that shows it

    def forms(self, schema):
        """Yields the alternatives of a value, each with the name of its definition or ""."""
        name = schema.get("$ref", "").rpartition("/")[2]
        schema = self.definitions.get(name, schema)
        if "anyOf" in schema and name not in TYPES:
            for alternative in schema["anyOf"]:
                if "$comment" not in alternative:  # another spelling
                    yield from self.forms(alternative)
        elif name != "variable" and schema.get("maximum") != 0:
            yield name, schema

    def collect(self, node, schema):
        """Notes the keys below `node` as examples. Keys with equal names and texts share theirs."""
        for _, form in self.forms(schema):
            if isinstance(node, yaml.SequenceNode) and "items" in form:
                for item in node.value:
                    self.collect(item, form["items"])
            elif isinstance(node, yaml.MappingNode) and form.get("type") == "object":
                rows = form.get("properties", {})
                if rows and any(key.value not in rows for key, _ in node.value):
                    continue
                for key, value in node.value:
                    row = rows.get(key.value, form["additionalProperties"])
                    self.examples.setdefault((key.value, str(row)), []).append(flow(value))
                    self.collect(value, row)

    def type_of(self, schema):
        words = []
        for name, form in self.forms(schema):
            if "properties" in form:
                words.append(f"[{name}]({ELSEWHERE.get(name, '#' + name)})")
                if name not in self.tables and name not in ELSEWHERE:
                    self.tables.append(name)
            elif "enum" in form:
                words.append(", ".join(f"`{word}`" for word in form["enum"] if isinstance(word, str)))
            elif name:
                words.append(TYPES.get(name, [name])[0])
            elif "minimum" in form:
                words.append(" to ".join(map(str, sorted({form["minimum"], form["maximum"]}))))
            elif form:
                inner = self.type_of(form.get("items") or form["additionalProperties"])
                inner = "these" if words == [inner] else f"({inner})" if " or " in inner else inner
                words.append(f"{'list' if 'items' in form else 'map'} of {inner}")
        return " or ".join(words) or "anything"

    def example(self, key, row):
        """Returns a value for the key, or None if it takes free text and nothing uses it."""
        used = min(self.examples.get((key, str(row)), []), key=rank, default=None)
        if used is not None:
            return used
        for name, form in self.forms(row):
            if "enum" in form:
                return form["enum"][-1]
            if "minimum" in form:
                return max(form["minimum"], min(2, form["maximum"]))
            if name in TYPES and TYPES[name][2]:
                return TYPES[name][2]
            if form.get("type") == "object":
                values = {inner: self.example(inner, form["properties"][inner]) for inner in required(form)}
                if None not in values.values():
                    return "{" + ", ".join(f"{inner}: {value}" for inner, value in values.items()) + "}"
        return None

    def table(self, name):
        definition = self.definitions[name]
        lines, shared = [], {}
        for key, row in definition["properties"].items():
            meaning, _, default = row["description"].partition("; default: ")
            default = "*required*" if key in required(definition) else default
            cells = f"`{key}`", meaning, self.type_of(row), default
            first = self.first_table.setdefault(cells, name)
            if first == name:
                example = self.example(key, row)
                cells += ("" if example is None else f"`{key}: {example}`",)
                lines.append("| " + " | ".join(cell.replace("|", r"\|") for cell in cells) + " |")
            else:
                shared.setdefault(first, []).append(f"`{key}`")
        yield f"\n## {name}"
        if lines:
            yield "\n| key | meaning | type | default | example |\n| --- | --- | --- | --- | --- |"
            yield from lines
        if shared:
            groups = ", and ".join(f"{', '.join(keys)} as in [{first}](#{first})" for first, keys in shared.items())
            yield "\n" + textwrap.fill(f"`{name}` {'also takes' if lines else 'takes'} {groups}.", 120, break_on_hyphens=False)


def page(definitions):
    reference = Reference(definitions)
    texts = [path.read_text() for pattern in ("scenarios/*.yaml", "examples/*/*.yaml", "scenarios/*/*.yaml")
             for path in sorted(ROOT.glob(pattern))]
    texts += [text for path in user_pages() for text in blocks(path, "yaml")]
    for text in texts:
        for document in yaml.compose_all(text, yaml.CSafeLoader):
            reference.collect(document, definitions["scenario"])
    lines = [HEAD, "| type | values |\n| --- | --- |", *(f"| {name} | {values} |" for name, values, _ in TYPES.values())]
    for name in reference.tables:  # grows as tables refer to further ones
        lines += reference.table(name)
    return "\n".join(lines) + "\n"
