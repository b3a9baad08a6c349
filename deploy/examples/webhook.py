"""Prints the events that a webhook delivers: WEBHOOK_SECRET=whsec_… python3 webhook.py 9000"""
import base64, hashlib, hmac, http.server, json, os, sys, time
from datetime import datetime  # parsing event times requires Python 3.11 or later

KEY = base64.b64decode(os.environ["WEBHOOK_SECRET"].removeprefix("whsec_"))
seen = set()  # webhook IDs; in production, store those of the last few days with the changes they caused
newest = {}  # the time of the newest event for each user ID


def verify(headers, body):
    """Verifies the signature. It covers the raw body, so do not parse and re-encode the JSON first."""
    id, at = headers.get("webhook-id", ""), headers.get("webhook-timestamp", "")
    expected = base64.b64encode(hmac.digest(KEY, f"{id}.{at}.".encode() + body, hashlib.sha256)).decode()
    given = headers.get("webhook-signature", "").split()  # two during secret rotation
    return any(hmac.compare_digest("v1," + expected, one) for one in given) and abs(time.time() - int(at)) < 300


def outdated(event):
    """Reports whether a newer event for the user has arrived. Events that revoke access can be delivered early."""
    if not event["type"].startswith("user."):
        return False
    user, at = event["user"]["id"], datetime.fromisoformat(event["time"])
    newest[user] = max(at, newest.get(user, at))
    return at < newest[user]


class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["content-length"]))
        if valid := verify(self.headers, body):
            if self.headers["webhook-id"] not in seen and not outdated(json.loads(body)):
                print(body.decode(), flush=True)  # or put it into a queue
            seen.add(self.headers["webhook-id"])
        self.send_response(204 if valid else 401)
        self.end_headers()


http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Receiver).serve_forever()
