"""A Django project in one file. The variable MIGRATIONS has the operations of the migrations after the first."""

import json, os, smtplib, socket

import django, pymysql
from django.conf import settings

pymysql.version_info = (2, 2, 1)
pymysql.install_as_MySQLdb()
ENGINE = os.environ["ENGINE"]
NAME = "/data/shop.sqlite3" if ENGINE == "sqlite3" else "shop"
settings.configure(
    ALLOWED_HOSTS=["*"],
    ROOT_URLCONF=__name__,
    DATABASES={"default": dict(ENGINE=f"django.db.backends.{ENGINE}", NAME=NAME, HOST="db", USER="shop", PASSWORD="secret")},
    INSTALLED_APPS=["store"],
    LOGGING=dict(version=1, disable_existing_loggers=False, handlers={"log": {"class": "logging.StreamHandler"}}, root=dict(handlers=["log"])),
)
django.setup()

from django.core.management import execute_from_command_line
from django.core.wsgi import get_wsgi_application
from django.db import connection
from django.http import HttpResponse, HttpResponseRedirect
from django.urls import path


def customers(request):
    with connection.cursor() as cursor:
        cursor.execute(f"SELECT {os.environ.get('COLUMNS_READ', 'email, phone')} FROM store_customer ORDER BY id")
        return HttpResponse(f"customers {cursor.fetchall()}")


urlpatterns = [
    path("", lambda request: HttpResponse("home")),
    path("customers", customers),
    path("orders", lambda request: HttpResponseRedirect("/login")),
    path("login", lambda request: HttpResponse("login")),
]
application = get_wsgi_application()

FIRST = """
CreateModel("Customer", [("id", AutoField(primary_key=True)), ("email", CharField(max_length=80)), ("phone", CharField(max_length=20, null=True))]),
"""
if "NO_ROWS" not in os.environ:
    FIRST += """RunSQL("INSERT INTO store_customer (email, phone) VALUES ('a@shop.test', '1'), ('a@shop.test', NULL), ('b@shop.test', '2'), ('c@shop.test', '3')")"""

if __name__ == "__main__":
    for index, operations in enumerate([FIRST, *json.loads(os.environ.get("MIGRATIONS", "[]"))]):
        with open(f"store/migrations/m{index}.py", "w") as file:
            file.write("from django.db.migrations import *\nfrom django.db.models import *\nclass Migration(Migration):\n")
            file.write(f"  dependencies = {[('store', f'm{index - 1}')] if index else []}\n  operations = [{operations}]\n")
    for host in os.environ.get("MAIL_HOSTS", "").split():
        if host == "gateway":
            host = socket.gethostbyname(socket.gethostname()).rsplit(".", 1)[0] + ".1"
        try:
            smtplib.SMTP(host, 2525, "shop", timeout=2).close()
            print("mail reached", host)
        except OSError:
            print("mail failed", host)
    execute_from_command_line(["shop", "migrate", "--verbosity=1"])
