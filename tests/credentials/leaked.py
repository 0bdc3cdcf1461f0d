"""The old credentials, and a use of each. An answer that neither accepts nor refuses one fails the test."""
import socket
import ssl
import uuid

from database import query
from installation import attempt, shell
from released_users import PASSWORD

CONFIG = "/projects/shop/environments/default/configs/db"
LOGIN = {"email": "ann@example.org", "password": PASSWORD}


def is_accepted(done, refusal):
    assert done.returncode == 0 or refusal in done.stderr, f"{done.args}: {done.stderr}"
    return done.returncode == 0


def admits_stolen_peer(port):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    # Only the node may refuse.
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.load_cert_chain("stolen/tls/cert.pem", "stolen/tls/key.pem")
    context.set_alpn_protocols(["h2"])
    with context.wrap_socket(socket.create_connection(("127.0.0.1", port), timeout=60)) as connection:
        try:
            assert connection.recv(1), "the node has sent neither its settings nor an alert"
        except ssl.SSLError as error:
            assert "ALERT" in error.reason, error
            return False
    return True


class LeakedCredentials:
    def __init__(self, installation, database, receiver):
        self.installation = installation
        self.receiver = receiver
        self.database_url = database.url()
        self.admin = shell("cat admin.key")
        node = installation.nodes[0]

        ann = node.api(self.admin, "POST", "/users", {"name": "Ann", **LOGIN})["id"]
        node.api(self.admin, "PUT", f"/members/{ann}", {"role": "platform-admin"})
        session = node.api(None, "POST", "/auth/login", LOGIN)
        self.refresh_token = session["refresh_token"]

        # These can be used once, so each has a twin that shows that it was valid.
        self.invitations = [self.invite(node, session["access_token"], name) for name in ("ida", "ivo")]
        self.resets = [self.reset(node, session["access_token"], name) for name in ("ria", "rob")]

        shell("""guardian join-token create hosts --uses 10 --expires-at 1d -o raw > join.token
            guardian enrolment join web-1 --token-file join.token --folder host""")
        reader = node.api(self.admin, "POST", "/projects/shop/api-keys",
                          {"name": "reader", "permissions": ["config:document:read"]})
        self.bearers = {
            "administrator key": self.admin,
            "API key in its overlap": reader["key"],
            "API key": shell(f"guardian api-key rotate {reader['id']} -o raw"),
            "access token": session["access_token"],
            "token of a host": shell("guardian enrolment token --folder host"),
        }
        self.webhook_secret = shell(
            f"guardian webhook create http://127.0.0.1:{receiver.server_port} --event config.delete -o raw")
        shell("mkdir stolen && cp -r prod/node1/{tls,secrets,backup.key} stolen")

    def invite(self, node, issuer, name):
        email = f"{name}@example.org"
        token = node.api(issuer, "POST", "/invitations", {"email": email})["token"]
        return {"invitation": token, "email": email, "name": name, "password": PASSWORD}

    def reset(self, node, issuer, name):
        user = node.api(issuer, "POST", "/users", {"email": f"{name}@example.org", "name": name, "password": PASSWORD})
        token = node.api(issuer, "POST", f"/users/{user['id']}/password-reset")["token"]
        return {"token": token, "new_password": "five tall cranes in the fog"}

    def assert_all_work(self):
        shell("guardian cluster backup --to new.backup --key backup.key")
        self.bearers["recovery key"] = shell("guardian recover-access --config prod/node1/guardian.toml")
        uses = self.uses()
        assert all(uses.values()), uses
        shell("rm new.backup")
        del self.invitations[0], self.resets[0]
        print(f"   all {len(uses)} old credentials work")

    def assert_none_works(self):
        uses = self.uses()
        assert not any(uses.values()), [name for name, works in uses.items() if works]
        print(f"   none of the {len(uses)} old credentials works")

    def uses(self):
        host = uuid.uuid4().hex
        commands = {
            "join token": (f"guardian enrolment join {host} --token-file join.token --folder {host}",
                           "the join token is unknown"),
            "key of a host": ("guardian enrolment token --folder host", "was deregistered"),
            "HTTPS certificate": ("openssl verify -CAfile prod-ca.pem stolen/tls/http-cert.pem",
                                  "unable to get local issuer"),
            "backup key": ("guardian backup verify new.backup --key stolen/backup.key", "encrypted for another key"),
            "root key": ("guardian backup verify new.backup --key backup.key --root-keys stolen/secrets",
                         "cannot be opened"),
        }
        return {
            **{name: self.reads(name) for name in self.bearers},
            **{name: is_accepted(attempt(command, GUARDIAN_CA_FILE="prod-ca.pem"), refusal)
               for name, (command, refusal) in commands.items()},
            "peer certificate": any(admits_stolen_peer(port) for port in self.installation.ports[3:6]),
            "password": self.post("/login", LOGIN) is not None,
            "invitation": self.post("/register", self.invitations[0]) is not None,
            "reset token": self.post("/password/reset", self.resets[0]) is not None,
            "refresh token": self.refreshes(),
            "secret of a webhook": self.receiver.gets_signatures_by(self.webhook_secret),
            "database password": is_accepted(query(self.database_url, "SELECT 1"), "password authentication failed"),
        }

    def reads(self, name):
        path = "/api-keys" if name == "recovery key" else CONFIG
        statuses = {node.call(self.bearers[name], "GET", f"/api/v1{path}").status for node in self.installation.nodes}
        assert statuses in ({200}, {401}), f"{name}: {statuses}"
        return statuses == {200}

    def post(self, path, body):
        """The response, or None if the credential is refused."""
        response = self.installation.nodes[0].call(None, "POST", f"/api/v1/auth{path}", body)
        if response.status in (200, 201, 204):
            return response
        assert response.status in (401, 403) or response.json().get("field") == "token", f"{path}: {response}"
        return None

    def refreshes(self):
        response = self.post("/refresh", {"refresh_token": self.refresh_token})
        if response is not None:
            self.refresh_token = response.json()["refresh_token"]
        return response is not None
