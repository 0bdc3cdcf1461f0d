"""Runs the blocks of docs/incidents/leaked-secret.md#everything-has-leaked, and does what its prose says."""
import json
import os
import shutil
from pathlib import Path

from clients import FactorUser, Receiver, Writer
from database import Database
from installation import Installation, blocks_of, shell
from leaked import LeakedCredentials
from nodes import free_ports
from programs import ROOT, current_program, former_program

HOME = ROOT / "target/everything-leaked"
(DATABASE, AUTHORITIES, NEW_KEYS, OLD_KEYS, PLATFORM, NEW_API_KEYS, OLD_API_KEYS, SECRET_VALUES, FINISH, RESTORE,
 AFTER_RESTORE) = blocks_of(ROOT / "docs/incidents/leaked-secret.md", "Everything has leaked")


def set_up(installation, database):
    Path("database.url").write_text(database.url())
    shell("guardian backup new-key > backup.key")
    installation.create("prod")
    installation.start()
    shell("""guardian project create shop
        guardian env create live --base default
        guardian set db '{"host": "db"}'
        echo old-password | guardian set db --secret /password
        guardian api-key create writer --permission config:document:write -o raw > writer.key
        echo new-password > new-password.txt""")


def replace_everything(installation, database, writer, leaked):
    def run(block):
        shell(block)
        writer.progress()

    database.change_password("second-password")
    Path("database.url").write_text(database.url())
    run(DATABASE)
    for step in (1, 2, 3):
        run(AUTHORITIES)
        # Each step logs one line for the authority, and another for the member's certificate.
        installation.wait_for_log("certificate replaced", 2 * step)
        if step == 2:
            installation.wait_for_log("certificate for clients replaced", 1)

    run(NEW_KEYS)
    installation.rolling_restart(["signing-1", "cluster-1"])
    installation.rolling_restart()
    run(OLD_KEYS)
    installation.rolling_restart()
    # The session and the host still exist, so this shows that the signing key and the cluster key are gone.
    assert not leaked.reads("access token") and not leaked.reads("token of a host")

    for block in (PLATFORM, NEW_API_KEYS, OLD_API_KEYS, SECRET_VALUES, FINISH):
        run(block)


def assert_secret(installation, expected, options="--env live"):
    for node in installation.nodes:
        document = json.loads(shell(f"guardian get db --reveal -o raw --server {node.url} {options}"))
        assert document["password"] == expected, document


def play(installation, database, former, current):
    print("1. a cluster of the previous release, and its backup")
    installation.install(former)
    set_up(installation, database)
    receiver = Receiver()
    leaked = LeakedCredentials(installation, database, receiver)
    user = FactorUser(installation.nodes[0], leaked.admin)
    shell("guardian cluster backup --to old.backup --key backup.key")

    print("2. the upgrade")
    # The command line is upgraded after the cluster, as the changelog demands.
    writer = Writer(former)
    writer.start()
    installation.install(current)
    installation.rolling_restart()
    shell("guardian cluster activate")
    writer.program = current
    leaked.assert_all_work()

    print("3. the steps of the page")
    replace_everything(installation, database, writer, leaked)
    writer.finish()
    leaked.assert_none_works()
    assert receiver.gets_signatures_by(shell("cat webhook-*.secret"))
    user.reset_password(installation.nodes[1])

    print("4. a restart of all nodes")
    installation.stop()
    installation.start()
    leaked.assert_none_works()
    user.sign_in(installation.nodes[2])
    assert_secret(installation, "new-password")
    counter = json.loads(shell("guardian api GET projects/shop/environments/default/configs/counter"))
    assert counter["content"] == counter["version"] == writer.count, counter

    print("5. a restore of the earlier backup")
    installation.stop()
    installation.create("prod-2", "--secrets prod/node1/secrets --tls-authority prod/ca")
    shell(RESTORE)
    installation.start()
    leaked.assert_none_works()
    shell(AFTER_RESTORE)
    installation.rolling_restart()
    shell(f"rm new.backup\n{FINISH}")
    leaked.assert_none_works()
    user.sign_in(installation.nodes[0])
    assert_secret(installation, "old-password")
    print(f"ok: all {writer.count} writes succeeded, the second factor works, and the secret values open")


def main():
    former = former_program()
    current = current_program()
    shutil.rmtree(HOME, ignore_errors=True)
    HOME.mkdir(parents=True)
    os.chdir(HOME)

    ports = free_ports(19300, 7)
    with Database(ports[6]) as database, Installation(ports) as installation:
        play(installation, database, former, current)


if __name__ == "__main__":
    main()
