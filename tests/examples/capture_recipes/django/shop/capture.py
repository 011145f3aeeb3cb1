"""A migration operation that runs a capture's script. RunSQL also can, but fails in a database without a store."""

from capture_script import run_script
from django.db import migrations


def run_capture(name, reverse):
    def step(script):
        return lambda apps, editor: run_script(editor.connection.cursor(), editor.connection.vendor, script)
    return migrations.RunPython(step(name), step(reverse))
