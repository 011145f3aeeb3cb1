from capture_alembic import run_capture

revision, down_revision = "0002", "0001"


def upgrade():
    run_capture("orders_1.sql")


def downgrade():
    run_capture("orders_remove.sql")
