"""Runs Traefik on a lab, which has no image of it. A test needs `program:traefik`."""

from harness import ROOT
from harness.aliases import JSONObject


def use_local_binary(pod: JSONObject) -> None:
    """Changes a Pod's spec, so that its only container runs this machine's Traefik in the lab's image."""
    files = {"traefik": (ROOT / ".build/programs/bin/traefik").resolve(), "lib": "/lib", "lib64": "/lib64"}
    pod["volumes"] = [{"name": name, "hostPath": {"path": str(path)}} for name, path in files.items()]
    [container] = pod["containers"]
    container["image"] = "docker.io/lab/echo:1"
    container["command"] = ["/traefik"]
    container["volumeMounts"] = [{"name": name, "mountPath": f"/{name}", "readOnly": True} for name in files]
