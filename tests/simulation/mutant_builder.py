"""Links the simulation with a hub of which one source is changed, by the commands of the release build.

The library compiles the hub in a unity build, where one source has another's functions inlined. Therefore the hub and
the layers below it are linked ahead of the library: each source that has a mutation alone, and the others as one.
"""

import json
import shlex
import subprocess

from mutations import HUB, MUTATIONS


class MutantBuilder:
    def __init__(self, build):
        self.build = build
        self.folder = build / "mutants"
        self.folder.mkdir(exist_ok=True)
        entries = json.loads((build / "compile_commands.json").read_text())
        hub_object = next(entry["command"] for entry in entries if entry["file"].endswith("/gateway-O2.cpp"))
        compiling = self.command_for(word_behind("-o", shlex.split(hub_object)))
        self.compiler = compiling[:compiling.index("-MD")]
        self.linker = [word for word in self.command_for("tests/streamld_simulation") if word not in (":", "&&")]

        alone = sorted({mutation.file for mutation in MUTATIONS})
        layers = ("base", "metrics", "encoding", "hub")
        sources = [path for layer in layers for path in sorted((HUB.parent / layer).rglob("*.cpp"))]
        others = [f'#include "{path}"\n' for path in sources if path not in map(HUB.joinpath, alone)]
        self.objects = {file: self.compile(file, (HUB / file).read_text()) for file in alone}
        self.objects["others.cpp"] = self.compile("others.cpp", "".join(others))

    def command_for(self, target):
        line = subprocess.check_output(["ninja", "-t", "commands", "-s", target], cwd=self.build, text=True)
        return shlex.split(line)

    def compile(self, file, text):
        source = self.folder / file.replace("/", "_")
        source.write_text(text)
        made = source.with_suffix(".o")
        subprocess.run([*self.compiler, "-O0", "-g0", "-w", "-MD", "-o", made, "-c", source],
                       cwd=self.build, check=True)
        return made

    def link(self, mutation=None):
        """Returns the program, which the next call replaces."""
        objects = dict(self.objects)
        if mutation:
            objects[mutation.file] = self.compile(f"{mutation.name}.cpp", mutation.source())
        program = self.folder / "streamld_simulation"
        at = self.linker.index("-o")
        subprocess.run([*self.linker[:at], *objects.values(), "-o", program, *self.linker[at + 2:]],
                       cwd=self.build, check=True)
        return program


def word_behind(option, words):
    return words[words.index(option) + 1]
