"""Runs a script of `streamld capture --print` in a migration's transaction (docs/guides/capture-migrations.md)."""

import sqlite3
import warnings
from pathlib import Path

FIND_STORE = {
    "sqlite": "SELECT 1 FROM sqlite_master WHERE name = 'streamld_meta'",
    "postgresql": "SELECT 1 FROM pg_tables WHERE schemaname = 'streamld'",
}


def run_script(cursor, engine, name):
    script = (Path(__file__).parent / "db/capture" / name).read_text("utf-8")
    cursor.execute(FIND_STORE[engine])
    if not cursor.fetchall():
        warnings.warn(f"Skipped {name}: the database has no streamld store")
    elif engine == "postgresql":
        cursor.execute(script)
    else:
        # executescript() would commit the transaction.
        statement = ""
        for line in script.splitlines(keepends=True):
            statement += line
            if sqlite3.complete_statement(statement):
                cursor.execute(statement)
                statement = ""
