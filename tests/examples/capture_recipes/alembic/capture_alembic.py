"""Runs a capture's script in Alembic, and lets SQLAlchemy share a SQLite file with a gateway."""

from alembic import op
from capture_script import run_script
from sqlalchemy import event


def run_capture(name):
    bind = op.get_bind()
    run_script(bind.connection.cursor(), bind.dialect.name, name)


def include_name(name, kind, parents):
    return not (kind == "table" and name.startswith("streamld_"))


def disable_checkpoints(engine):
    event.listen(engine, "connect", lambda driver, _: driver.execute("PRAGMA wal_autocheckpoint = 0"))


def use_begin_immediate(engine):
    event.listen(engine, "connect", lambda driver, _: setattr(driver, "isolation_level", None))
    event.listen(engine, "begin", lambda connection: connection.exec_driver_sql("BEGIN IMMEDIATE"))
