"""The keys of the released data. They are derived from fixed names, as in tests/released/keys.rs."""
import base64
import hashlib
from pathlib import Path

# The starts of private keys in PKCS#8; 32 secret bytes follow (RFC 8410, RFC 5915).
ED25519 = bytes.fromhex("302e020100300506032b657004220420")
BECH32_DIGITS = "qpzry9x8gf2tvdw0s3jn54khce6mua7l"
BECH32_GENERATOR = (0x3B6A57B2, 0x26508E6D, 0x1EA119FA, 0x3D4233DD, 0x2A1462B3)


def derived(name: str) -> bytes:
    return hashlib.sha256(f"released data: {name}".encode()).digest()


def pem(label: str, der: bytes) -> str:
    return f"-----BEGIN {label}-----\n{base64.b64encode(der).decode()}\n-----END {label}-----\n"


def age_identity(name: str) -> str:
    """A secret key for backups, in Bech32 (BIP 173)."""
    prefix, number = "age-secret-key-", int.from_bytes(derived(name), "big") << 4
    groups = [number >> shift & 31 for shift in range(255, -1, -5)]
    check = 1
    for value in [*(ord(one) >> 5 for one in prefix), 0, *(ord(one) & 31 for one in prefix), *groups, *6 * [0]]:
        top, check = check >> 25, (check & 0x1FFFFFF) << 5 ^ value
        for bit, term in enumerate(BECH32_GENERATOR):
            check ^= term * (top >> bit & 1)
    groups += [(check ^ 1) >> shift & 31 for shift in range(25, -1, -5)]
    return f"{prefix}1{''.join(BECH32_DIGITS[group] for group in groups)}".upper()


def write_key(file: Path, name: str) -> None:
    file.touch(0o600)
    file.write_bytes(base64.b64encode(derived(name)))


def write_secrets(folder: Path) -> None:
    """Replaces the secrets that `guardian init` wrote, except the root key."""
    (folder / "signing-1.pem").write_text(pem("PRIVATE KEY", ED25519 + derived("signing")))
    write_key(folder / "pepper-1.key", "pepper")
    write_key(folder / "cluster-1.key", "cluster")
