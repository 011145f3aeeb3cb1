from alembic import op
from capture_alembic import run_capture
from sqlalchemy import Column, Integer

revision, down_revision = "0003", "0002"


def upgrade():
    run_capture("orders_remove.sql")
    op.drop_column("orders", "total")
    run_capture("orders_2.sql")


def downgrade():
    op.add_column("orders", Column("total", Integer))
    run_capture("orders_1.sql")
