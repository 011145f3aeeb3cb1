"""An Alembic project around the files of the guide. ../frameworks.mjs describes the commands."""

from pathlib import Path

from alembic import command
from alembic.autogenerate import compare_metadata
from alembic.config import Config
from alembic.migration import MigrationContext
from capture_alembic import disable_checkpoints, include_name, use_begin_immediate
from commands import serve, store
from sqlalchemy import MetaData, create_engine
from sqlalchemy.orm import Session

engine = create_engine(store.replace("sqlite:", "sqlite:///").replace("postgres://", "postgresql://"))
if engine.name == "sqlite":
    use_begin_immediate(engine)
    disable_checkpoints(engine)
folder = Path("migrations/versions")
folder.mkdir(parents=True, exist_ok=True)
Path("migrations/env.py").write_text("""
from alembic import context
with context.config.attributes["engine"].connect() as connection:
    context.configure(connection=connection)
    with context.begin_transaction():
        context.run_migrations()
""")
config = Config(attributes={"engine": engine})
config.set_main_option("script_location", "migrations")


def add_migration(version, operations):
    previous = max((path.name[:4] for path in folder.glob("*.py")), default=None)
    body = "\n    ".join(operations)
    (folder / f"{version}.py").write_text(f"""
from alembic import op
from sqlalchemy import *
revision, down_revision = {version!r}, {previous!r}
def upgrade():
    {body}
""")


def describe_schema():
    with engine.connect() as connection:
        context = MigrationContext.configure(connection, opts={"include_name": include_name})
        return repr(compare_metadata(context, MetaData()))


session = Session(engine)
serve(
    add_migration=add_migration,
    migrate=lambda version: command.upgrade(config, version),
    roll_back=lambda version: command.downgrade(config, version),
    begin=session.connection,
    commit=session.commit,
    pragma=lambda name: session.connection().exec_driver_sql(f"PRAGMA {name}").scalar(),
    describe_schema=describe_schema,
)
