"""Transactional outbox with Django: saves a model and publishes its event in one transaction.

Each event's key is the row's primary key. A reader that uses from=latest therefore receives the
current contents of the table, followed by every change.
Do not trim the stream: from=latest omits a row whose newest event was trimmed.
QuerySet.update() and bulk_create() do not call save(), so publish their changes yourself.

    python3 outbox_django.py sqlite:data/streamld.db
    python3 outbox_django.py postgres://streamld@127.0.0.1/streamld
"""

import json
import sys

import django
from django.conf import settings
from django.db import connection, models, transaction
from django.dispatch import receiver
from django.forms import model_to_dict

# In a real project, this belongs in settings.py. The database must be the gateway's store.
store = sys.argv[1]
if store.startswith("sqlite:"):
    engine, name, options = "sqlite3", store.removeprefix("sqlite:"), {"timeout": 10}
else:
    from psycopg2.extensions import parse_dsn

    options = parse_dsn(store)
    engine, name = "postgresql", options.pop("dbname")
database = {"ENGINE": f"django.db.backends.{engine}", "NAME": name, "OPTIONS": options}
settings.configure(DATABASES={"default": database})
django.setup()

PUBLISH = {
    "sqlite": "INSERT INTO streamld_publish (stream, payload, key, content_type) VALUES (%s, %s, %s, %s)",
    "postgresql": "SELECT streamld.publish(%s, %s, key => %s, content_type => %s)",
}


def publish(stream, key, payload, content_type="application/json"):
    with connection.cursor() as sql:
        sql.execute(PUBLISH[connection.vendor], [stream, payload, str(key), content_type])


class Order(models.Model):
    customer = models.TextField()
    total = models.IntegerField()

    class Meta:
        app_label = "shop"

    @transaction.atomic  # The row and the event are committed together.
    def save(self, *args, **options):
        super().save(*args, **options)
        publish("orders", self.pk, json.dumps(model_to_dict(self)))


@receiver(models.signals.post_delete, sender=Order)  # Django calls this inside the transaction.
def publish_tombstone(instance, **_):
    publish("orders", instance.pk, "null", "application/vnd.streamld.tombstone+json")


# In a real project, a migration creates the table.
if Order._meta.db_table not in connection.introspection.table_names():
    with connection.schema_editor() as schema:
        schema.create_model(Order)

order = Order.objects.create(customer="ada", total=20)
order.total = 25
order.save()
Order.objects.create(customer="bob", total=8).delete()
with transaction.atomic():
    Order.objects.create(customer="eve", total=99)
    transaction.set_rollback(True)  # The rollback discards both the row and its event.
print(json.dumps(list(Order.objects.values())))
