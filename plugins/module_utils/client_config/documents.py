# Copyright: (c) 2026, the atlasdb.timelock authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A YAML file as a tree of nodes with their text positions, so that edits change only what they must.

Events are read with PyYAML, on libyaml if available. It has the same grammar as AtlasDB's reader (SnakeYAML), and is 20
times faster than parsing in Python.
"""

from __future__ import annotations

import bisect
import functools
import re
from dataclasses import dataclass, field

from ..refusal import Refusal
from ..sizes import CONFIG_LIMIT

try:
    import yaml
except ImportError:
    yaml = None

BOM = "\ufeff"
LINE_BREAK = re.compile("\r\n|[\n\r\x85\u2028\u2029]")
"""What ends a line in YAML 1.1."""

_QUOTED_TAG = re.compile(r" '[^'<][^']+'\Z")
"""The tag at the end of PyYAML's error about an unknown tag. It may be an unquoted password."""

_PLACEHOLDER = re.compile(r"\$\{[^}\n]*(\})?")
"""A placeholder, if it has its closing brace. One without matches too, so that a line of them is searched once."""
_HIDDEN = {ord(sign): 0xE000 + ord(sign) for sign in " !\"#$%&'()*+,-./:;<=>?@[\\]^`{|}~"}
"""Maps the punctuation in a placeholder to characters that have no meaning in YAML."""
_SHOWN = {hidden: sign for sign, hidden in _HIDDEN.items()}

_NULLS = ("", "~", "null", "Null", "NULL")
DEEPEST = 100


@dataclass(eq=False)
class DocumentNode:
    """``start`` and ``end`` are offsets into the document's text: of the first character, and after the last."""

    start: int
    end: int
    anchor: str | None
    tag: str | None

    place = ""
    """The node's line and file, for messages; empty if it comes from no file."""


@dataclass(eq=False)
class Scalar(DocumentNode):
    """``value`` is the text as YAML reads it; ``plain`` tells that it is not quoted, so that it may be a number
    or null.
    """

    value: str
    plain: bool


@dataclass(eq=False)
class Sequence(DocumentNode):
    flow: bool
    items: list = field(default_factory=list)


@dataclass(eq=False)
class Alias(DocumentNode):
    """``*name``; ``anchor`` is the name, ``target`` the node that it stands for."""

    target: DocumentNode


@dataclass(eq=False)
class Entry:
    key: DocumentNode
    value: DocumentNode


@dataclass(eq=False)
class Mapping(DocumentNode):
    flow: bool
    entries: list = field(default_factory=list)

    def __post_init__(self):
        self._named = {entry.key.value: entry for entry in self.entries if isinstance(entry.key, Scalar)}

    def add(self, entry: Entry) -> None:
        self.entries.append(entry)
        if isinstance(entry.key, Scalar):
            self._named[entry.key.value] = entry

    def entry(self, name: str) -> Entry | None:
        """The entry whose key is ``name``, quoted or not."""
        return self._named.get(name)

    def names(self) -> list:
        """The scalar keys. AtlasDB's options have no other kind."""
        return list(self._named)

    def get(self, name: str) -> DocumentNode | None:
        """The value of ``name`` with aliases followed; None where the key is absent or its value is null."""
        entry = self.entry(name)
        value = resolved(entry.value) if entry else None
        return None if value is None or is_null(value) else value


@dataclass(eq=False)
class Document:
    """One YAML document. ``text`` is the file's without its byte order mark, which ``bom`` holds; ``root`` is
    None in an empty file.

    ``end`` is where the document's content may be continued: the end of the text, or its ``...``. ``block_scalars`` are
    the values that begin with ``|`` or ``>``. ``name`` is what messages call the file.
    """

    text: str
    bom: str
    root: DocumentNode | None
    end: int
    aliases: list
    block_scalars: list[Scalar]
    name: str = "The file"

    def __post_init__(self):
        self._starts = [0] + [found.end() for found in LINE_BREAK.finditer(self.text)]

    @property
    def line_break(self) -> str:
        """The first line's ending, or a newline."""
        found = LINE_BREAK.search(self.text)
        return found.group() if found else "\n"

    def line(self, offset: int) -> int:
        """The number of the line that ``offset`` stands in, from 0."""
        return bisect.bisect_right(self._starts, offset) - 1

    def line_start(self, number: int) -> int:
        """The offset at which a line begins; the end of the text for lines after the last."""
        return self._starts[number] if number < len(self._starts) else len(self.text)

    def line_text(self, number: int) -> str:
        """A line with its ending."""
        return self.text[self.line_start(number) : self.line_start(number + 1)]

    def lines(self) -> list:
        """All lines with their endings."""
        return [self.text[start:end] for start, end in zip(self._starts, [*self._starts[1:], None])]


def is_null(node: DocumentNode) -> bool:
    """Whether the client reads ``node`` as null, which for its options is the same as absent."""
    return isinstance(node, Scalar) and node.plain and node.tag is None and node.value in _NULLS


def is_placeholder(node: DocumentNode | None) -> bool:
    """Whether the whole of ``node`` is one placeholder, which the service may replace with a list."""
    found = _PLACEHOLDER.fullmatch(node.value) if isinstance(node, Scalar) else None
    return bool(found and found[1])


def at(node: DocumentNode | None) -> str:
    """Where ``node`` stands, as the end of a sentence without its full stop."""
    return f" ({node.place})" if node is not None and node.place else ""


def resolved(node: DocumentNode) -> DocumentNode:
    """``node``, or what it is an alias of."""
    return node.target if isinstance(node, Alias) else node


def parse(text: str, name: str = "The file") -> Document:
    """The tree of ``text``; ``name`` is what messages call it.

    A service may replace placeholders before it reads the text as YAML, so ``[${HOST}:9160]`` need not be valid YAML.

    Raises Refusal ``config-invalid`` for invalid YAML, for several documents, for duplicate keys in one mapping, and
    for more text than a configuration may have. Messages name lines and keys, never values.
    """
    if yaml is None:
        do = "Run pip install PyYAML on the controller, with the pip of the Python that runs ansible-playbook."
        raise Refusal("controller-requirements", "The controller lacks the Python library PyYAML.", do)
    size = len(text.encode(errors="replace"))
    if size > CONFIG_LIMIT.max_bytes:
        raise Refusal("config-invalid", f"{name} {CONFIG_LIMIT.describe_excess(size)}.", "Make the file smaller.")
    return _parsed(text, name, getattr(yaml, "CSafeLoader", yaml.SafeLoader))


@functools.lru_cache(maxsize=4)
def _parsed(text: str, name: str, loader: type) -> Document:
    """An edit and its proofs read the same few texts again and again. Nothing changes a Document."""
    bom = BOM if text.startswith(BOM) else ""
    body = text[len(bom) :]
    try:
        try:
            builder = _built(body, name, {}, loader)
        except yaml.MarkedYAMLError:
            hidden = _PLACEHOLDER.sub(lambda found: found[0].translate(_HIDDEN) if found[1] else found[0], body)
            if hidden == body:
                raise
            builder = _built(hidden, name, _SHOWN, loader)
    except yaml.MarkedYAMLError as error:
        mark = error.problem_mark or error.context_mark
        where = f" in line {mark.line + 1}" if mark else ""
        problem = _QUOTED_TAG.sub("", str(error.problem))
        do = "Correct that line." if mark else None
        raise Refusal("config-invalid", f"{name} is not valid YAML: {problem}{where}.", do) from None
    except (yaml.YAMLError, UnicodeError):
        raise Refusal("config-invalid", f"{name} is not valid YAML: it contains a forbidden character.") from None
    return Document(body, bom, builder.root, builder.end, builder.aliases, builder.block_scalars, name)


def _built(body: str, name: str, shown: dict, loader: type) -> _Builder:
    builder = _Builder(body, name, shown)
    for event in yaml.parse(body, Loader=loader):
        builder.take(event)
    return builder


class _Builder:
    def __init__(self, text: str, name: str, shown: dict):
        """``shown`` translates the characters of ``text`` that stand for others."""
        self._shown = shown
        self._name = name
        self.root = None
        self.end = len(text)
        self.aliases = []
        self.block_scalars: list[Scalar] = []
        self._text = text
        self._open = []
        self._keys = []
        self._anchors = {}
        self._documents = 0
        self._repeated = 0
        self._line = None
        self._where = ""

    def take(self, event) -> None:
        start, end = event.start_mark.index, event.end_mark.index
        if isinstance(event, yaml.ScalarEvent):
            value = event.value.translate(self._shown) if self._shown else event.value
            scalar = Scalar(start, end, event.anchor, event.tag, value, not event.style)
            if event.style in ("|", ">"):
                scalar.end = start + len(self._text[start:end].rstrip())
                self.block_scalars.append(scalar)
            self._place(scalar, event)
        elif isinstance(event, yaml.DocumentStartEvent):
            self._documents += 1
            if self._documents > 1:
                raise Refusal(
                    "config-invalid",
                    f"{self._name} has several YAML documents: another begins in line {event.start_mark.line + 1}.",
                )
        elif isinstance(event, yaml.DocumentEndEvent):
            if event.explicit:
                self.end = start
        elif isinstance(event, yaml.AliasEvent):
            if event.anchor not in self._anchors:
                found = f"{self._name} has an alias without an anchor in line {event.start_mark.line + 1}"
                raise Refusal("config-invalid", f"{found}: a value that begins with * has to be quoted.")
            alias = Alias(start, end, event.anchor, None, self._anchors[event.anchor])
            self.aliases.append(alias)
            self._place(alias, event)
            self._count(alias)
        elif isinstance(event, yaml.MappingStartEvent):
            self._begin(Mapping(start, end, event.anchor, event.tag, bool(event.flow_style)), event)
        elif isinstance(event, yaml.SequenceStartEvent):
            self._begin(Sequence(start, end, event.anchor, event.tag, bool(event.flow_style)), event)
        elif isinstance(event, (yaml.MappingEndEvent, yaml.SequenceEndEvent)):
            self._finish(end)

    def _count(self, alias: Alias) -> None:
        """Whoever reads a list of aliases reads the value of each."""
        self._repeated += len(alias.target.value) if isinstance(alias.target, Scalar) else 0
        if self._repeated > CONFIG_LIMIT.max_bytes:
            found = f"The YAML aliases up to {alias.place} expand to more than {CONFIG_LIMIT.mebibytes} MiB of text."
            raise Refusal("config-invalid", found, "Use fewer aliases in that file.")

    def _begin(self, node, event) -> None:
        if len(self._open) == DEEPEST:
            raise Refusal(
                "config-invalid",
                f"{self._name} nests more than {DEEPEST} levels deep in line {event.start_mark.line + 1}.",
            )
        self._place(node, event)
        self._open.append(node)
        self._keys.append(None)

    def _finish(self, end: int) -> None:
        node = self._open.pop()
        self._keys.pop()
        if node.flow:
            node.end = end
        elif isinstance(node, Mapping):
            node.end = node.entries[-1].value.end
        else:
            node.end = node.items[-1].end

    def _place(self, node, event) -> None:
        if event.start_mark.line != self._line:
            self._line = event.start_mark.line
            self._where = f"line {self._line + 1} of {self._name[0].lower()}{self._name[1:]}"
        node.place = self._where
        if node.anchor and not isinstance(node, Alias):
            self._anchors[node.anchor] = node
        if not self._open:
            self.root = node
            return
        parent = self._open[-1]
        if isinstance(parent, Sequence):
            parent.items.append(node)
        elif self._keys[-1] is None:
            if isinstance(node, Scalar) and parent.entry(node.value):
                raise Refusal(
                    "config-invalid",
                    f"{self._name} has the key {node.value} for a second time in line {event.start_mark.line + 1}.",
                )
            self._keys[-1] = node
        else:
            parent.add(Entry(self._keys[-1], node))
            self._keys[-1] = None
