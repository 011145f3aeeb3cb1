from django.db import migrations
from shop.capture import run_capture


class Migration(migrations.Migration):
    dependencies = [("shop", "0002_capture_orders")]
    operations = [
        run_capture("orders_remove.sql", reverse="orders_1.sql"),
        migrations.RemoveField("order", "total"),
        run_capture("orders_2.sql", reverse="orders_remove.sql"),
    ]
