"""Fails if the Postgres functions have changed without a new revision, because no store would get the change."""

import hashlib
import re

from sources import ROOT, finish

FOLDER = ROOT / "store/postgres/sql"


def main():
    files = sorted([*FOLDER.glob("functions/*.sql"), *FOLDER.glob("updates/*.sql")])
    # Postgres does not store the comments between the functions.
    sql = re.sub(r"(?m)^(--.*)?\n", "", "".join(file.read_text() for file in files))
    checksum = hashlib.sha256(sql.encode()).hexdigest()[:12]
    is_recorded = f"Checksum of this revision: {checksum}" in (FOLDER / "functions.sql").read_text()
    advice = f"store/postgres/sql/functions.sql: raise the revision, and set its checksum to {checksum}"
    finish("check_sql_revision", files, [] if is_recorded else [advice])


if __name__ == "__main__":
    main()
