"""A node whose certificate is from a private authority."""
import ssl
import subprocess
from pathlib import Path

from harness.checks import DEADLINE_S, FAILING_START_MS, contains, equal
from harness.starts import ENDLESS_MS, SHORT_MS
from harness.states import limits
from harness.testbed import Testbed, case

NEW_CERTIFICATE = "openssl req -x509 -config /dev/null -nodes -newkey ec -pkeyopt ec_paramgen_curve:prime256v1"


def run(folder: Path, command: str) -> None:
    subprocess.run(command.split(), cwd=folder, check=True, capture_output=True, timeout=DEADLINE_S)


def certify(folder: Path) -> ssl.SSLContext:
    """Leaves the authority in `ca.pem`."""
    run(folder, f"{NEW_CERTIFICATE} -subj /CN=authority -keyout ca.key -out ca.pem -addext subjectKeyIdentifier=hash "
                "-addext basicConstraints=critical,CA:TRUE -addext keyUsage=keyCertSign")
    run(folder, f"{NEW_CERTIFICATE} -subj /CN=node -keyout node.key -out node.pem -CA ca.pem -CAkey ca.key "
                "-addext subjectAltName=IP:127.0.0.1 -addext authorityKeyIdentifier=keyid")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "node.pem", folder / "node.key")
    return context


def trust(t: Testbed) -> dict[str, str]:
    """The variable that changes the trust of the whole process."""
    if t.language == "java":
        run(t.folder, "keytool -importcert -noprompt -file ca.pem -keystore ca.p12 -storepass changeit")
        option = "-Djavax.net.ssl.trustStore"
        return {"JAVA_TOOL_OPTIONS": f"{option}={t.folder / 'ca.p12'} {option}Password=changeit"}
    return {"NODE_EXTRA_CA_CERTS" if t.language == "node" else "SSL_CERT_FILE": str(t.folder / "ca.pem")}


@case()
def a_private_authority_is_refused_until_it_is_trusted(t: Testbed) -> None:
    script = t.script(tls=certify(t.folder))
    cause = "certification path" if t.language == "java" else "certificate"
    contains("the error", t.open_fails(script, timeout_ms=FAILING_START_MS), cause)
    equal("requests", len(script.streams), 0)
    t.own_driver(**trust(t))
    app = t.open(script).bind("a")
    script.publish({"a": limits(2)})
    script.hears()
    app.runs("a", 2)


@case()
def a_ca_file_is_trusted_by_its_client_alone(t: Testbed) -> None:
    elsewhere, bundle, token = t.folder / "elsewhere", t.folder / "bundle.pem", t.folder / "token"
    elsewhere.mkdir()
    certify(elsewhere)
    script = t.script(tls=certify(t.folder))
    bundle.write_text((elsewhere / "ca.pem").read_text() + (t.folder / "ca.pem").read_text())
    token.write_text("pod.token")
    t.own_driver(GUARDIAN_CA_FILE=str(bundle), GUARDIAN_TRUST_RULE="pods", GUARDIAN_OIDC_TOKEN_FILE=str(token))

    t.open(script, token=None).bind("a").runs("a", 1)
    script.hears()
    equal("the exchanges", len(script.exchanges), 1)
    error = t.open_fails(script, ca_file=str(elsewhere / "ca.pem"), service="other", timeout_ms=SHORT_MS)
    contains("the error with another authority", error, "certifica")


@case()
def an_unusable_ca_file_is_named(t: Testbed) -> None:
    script = t.script(tls=certify(t.folder))
    for file in (str(t.folder / "missing.pem"), str(t.folder / "ca.key")):
        contains("the error", t.open_fails(script, ca_file=file, timeout_ms=ENDLESS_MS), file, "GUARDIAN_CA_FILE")
    equal("requests", len(script.streams), 0)
    t.open(script, ca_file=str(t.folder / "ca.pem")).bind("a").runs("a", 1)
