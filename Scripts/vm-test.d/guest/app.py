"""POST stores the body as a row. GET returns the number of stored rows from Redis, and the rows from PostgreSQL."""

from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import psycopg2  # type: ignore[import-untyped, import-not-found]
import redis  # type: ignore[import-untyped, import-not-found]

PASSWORD = Path("/run/secrets/password").read_text()
cache = redis.Redis("cache")


def store_and_list(row: str | None) -> str:
    database = psycopg2.connect(host="database", dbname="postgres", user="app", password=PASSWORD)
    with closing(database), database, database.cursor() as cursor:
        cursor.execute("CREATE TABLE IF NOT EXISTS notes (id serial, text text)")
        if row is not None:
            cursor.execute("INSERT INTO notes (text) VALUES (%s)", [row])
            cache.incr("rows")
        cursor.execute("SELECT text FROM notes ORDER BY id")
        return f"{int(cache.get('rows') or 0)}:" + ",".join(text for (text,) in cursor)


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.reply(store_and_list(None))

    def do_POST(self) -> None:
        self.reply(store_and_list(self.rfile.read(int(self.headers["Content-Length"])).decode()))

    def reply(self, text: str) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(text.encode())


ThreadingHTTPServer(("", 8000), Handler).serve_forever()
