"""Mirrors the users, groups, teams and roles of a region or an organization to a file. See doc.go for usage."""
import http.client, json, os, time, urllib.error, urllib.request

API, KEY, FILE = (os.environ["MIRROR_" + name] for name in ("API", "KEY", "FILE"))


def get(path):
    request = urllib.request.Request(API + path, headers={"Authorization": "Bearer " + KEY})
    with urllib.request.urlopen(request, timeout=60) as response:
        return response.read()


def apply(rows, event):
    """Stores the latest event for each user, role, group, team, member and connection, keyed by the IDs in the event."""
    kind, _, what = event["type"].rpartition(".")
    group = event.get("group") or event.get("team") or event.get("connection") or {}
    row = "/".join([event["organization"], kind, group.get("id", ""), event.get("user", {}).get("id", "")])
    if event["type"] in ("organization.deleted", "organization.moved"):  # the new cluster's feed has it now
        for other in [other for other in rows if other.startswith(event["organization"] + "/")]:
            del rows[other]
    elif what in ("deleted", "erased", "removed", "ended", "end") or kind == "role" and not event.get("role"):
        rows.pop(row, None)
    elif kind != "held_sign_in":  # a question to the owners, which changes no row
        rows[row] = event


def follow(mirror):
    """Fetches the next events, or a snapshot, and returns the updated mirror."""
    if mirror["next"]:
        page = json.loads(get("/events?wait=30&after=" + mirror["next"]))
    else:
        events = [json.loads(line) for line in get("/events/snapshot").splitlines()]
        mirror, page = {"rows": {}}, {"events": events, "next": events[-1]["id"]}
    for event in page["events"]:
        apply(mirror["rows"], event)
    return {"next": page["next"], "rows": mirror["rows"]}


def is_organization_deleted(response):
    """Distinguishes the 404 for a deleted organization from one that a proxy or a wrong path causes."""
    try:
        return b'"urn:domicile:problem:not-found"' in response.read()
    except (OSError, http.client.HTTPException):
        return False


def save(mirror):
    with open(FILE + ".new", "w") as file:
        json.dump(mirror, file)
    os.replace(FILE + ".new", FILE)


mirror = {"next": ""}  # begin with a snapshot
if os.path.exists(FILE):
    mirror = json.load(open(FILE))
while True:
    try:
        mirror = follow(mirror)
        save(mirror)
    except (OSError, http.client.HTTPException) as error:
        print(error, flush=True)
        status = error.code if isinstance(error, urllib.error.HTTPError) else 0
        deleted = status == 404 and is_organization_deleted(error)
        if deleted or status == 410:  # 410 means that events were missed
            mirror = {"next": ""}
        if deleted:
            save({"next": "", "rows": {}})
        time.sleep(1)
