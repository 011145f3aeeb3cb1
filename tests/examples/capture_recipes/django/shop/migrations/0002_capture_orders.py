from django.db import migrations
from shop.capture import run_capture


class Migration(migrations.Migration):
    dependencies = [("shop", "0001_initial")]
    operations = [run_capture("orders_1.sql", reverse="orders_remove.sql")]
