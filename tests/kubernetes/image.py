"""Makes an image of one program and its libraries, without a container engine."""

import hashlib
import io
import json
import platform
import re
import subprocess
import tarfile

TYPES = "application/vnd.oci.image"
MACHINES = {"x86_64": "amd64", "aarch64": "arm64"}
# Certificates of public authorities, as in the base of deploy/Dockerfile.
AUTHORITIES = "/etc/ssl/certs/ca-certificates.crt"
# Without this file, the loader finds no library outside its default folders, such as that of a newer GCC.
LIBRARY_INDEX = "/etc/ld.so.cache"


def write(path, program, names, arguments=(), tools=()):
    """Writes an OCI archive with an image that runs a program of this machine, under one or more names.
    `tools` are further programs, which keep their paths."""
    layer, digests = io.BytesIO(), []
    with tarfile.open(fileobj=layer, mode="w") as files:
        listed = subprocess.run(["ldd", program, *tools], capture_output=True, text=True, check=False).stdout
        for file in dict.fromkeys([program, *tools, AUTHORITIES, LIBRARY_INDEX, *re.findall(r"(/\S+) \(0x", listed)]):
            with open(file, "rb") as content:
                entry = tarfile.TarInfo(file.lstrip("/") if file != program else "bin/program")
                entry.mode, entry.size = 0o755, content.seek(0, io.SEEK_END)
                content.seek(0)
                files.addfile(entry, content)
    with tarfile.open(path, "w") as archive:
        def add(name, content):
            entry = tarfile.TarInfo(name)
            entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content))

        def blob(kind, content):
            digest = hashlib.sha256(content).hexdigest()
            if digest not in digests:
                digests.append(digest)
                add(f"blobs/sha256/{digest}", content)
            return {"mediaType": f"{TYPES}.{kind}", "digest": f"sha256:{digest}", "size": len(content)}

        def text(value):
            return json.dumps(value).encode()

        layer = blob("layer.v1.tar", layer.getvalue())
        config = blob("config.v1+json", text({
            "architecture": MACHINES[platform.machine()], "os": "linux",
            "config": {"Entrypoint": ["/bin/program", *arguments], "User": "65532:65532"},
            "rootfs": {"type": "layers", "diff_ids": [layer["digest"]]}}))
        manifest = blob("manifest.v1+json", text({
            "schemaVersion": 2, "mediaType": f"{TYPES}.manifest.v1+json", "config": config, "layers": [layer]}))
        named = [{**manifest, "annotations": {"io.containerd.image.name": name}} for name in names]
        add("index.json", text({"schemaVersion": 2, "manifests": named}))
        add("oci-layout", text({"imageLayoutVersion": "1.0.0"}))
