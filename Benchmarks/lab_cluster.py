"""Starts a lab and installs MetalLB in it. Put Tests/EndToEndTests first on the module search path before importing this file."""
import contextlib
import ctypes
import os
import pathlib
import re
import subprocess
import sys

import handover as lab
from handover import run

ROOT = pathlib.Path(__file__).resolve().parent.parent
UPSTREAM = os.environ.get("METALLB_UPSTREAM")


def add_lab_options(parser, **selections):
    """Adds the options that `cluster` needs. Each keyword argument adds an option that selects from a list of names."""
    for name, choices in selections.items():
        parser.add_argument(f"--{name}", nargs="+", choices=choices, default=choices, metavar="NAME", help=f"any of {', '.join(choices)} (default: all)")
    parser.add_argument("--binaries", type=os.path.abspath, required=True, metavar="DIRECTORY",
                        help="directory with metallb and metallb-lab (default in hack/bench: a new release build)")
    parser.add_argument("--kubernetes", type=os.path.abspath, default=ROOT / ".build/kubernetes/bin", metavar="DIRECTORY",
                        help="directory with the Kubernetes binaries (default: .build/kubernetes/bin)")


@contextlib.contextmanager
def network_namespace(path):
    """Moves this thread to a network namespace. Sockets and processes stay in the namespace in which they were created."""
    def enter(file):
        if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), 0) != 0:
            raise OSError(ctypes.get_errno(), f"cannot enter {file.name}")

    with open("/proc/thread-self/ns/net") as original, open(path) as target:
        enter(target)
        try:
            yield
        finally:
            enter(original)


@contextlib.contextmanager
def cluster(options, *arguments):
    """Starts a lab with additional arguments for `metallb-lab up`, and enters the network namespace of its client."""
    command = [f"{options.binaries}/metallb-lab", "up", "--dual-stack", "--router", "bird", *arguments,
               "--kubernetes", options.kubernetes, *(["--upstream", UPSTREAM] if UPSTREAM else [])]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        try:
            name = next((match[0] for line in process.stdout if (match := re.search("mlab-[0-9a-f]+", line))), None)
            if not name:
                sys.exit("error: the lab did not start")
            variables = run(f"""eval "$(hack/lab env {name})"
                CLIENT=/run/netns/$LAB_CLIENT_NETNS ADDRESSES=$LAB_ADDRESSES ADDRESSES6=$LAB_IPV6_ADDRESSES \
                ROUTER_OBJECTS=$LAB_ROUTER_MANIFEST env -0""")
            os.environ.update(variable.split("=", 1) for variable in variables.split("\0") if variable)
            with lab.hashing_headers(), network_namespace(os.environ["CLIENT"]):
                yield
        finally:
            process.terminate()


def install(is_upstream, creates_pools=True):
    """Installs MetalLB, and by default creates the pools `layer2` and `bgp`."""
    manifest = (ROOT / "bundle/metallb-operator.yaml").read_text()
    for component in ("controller", "speaker") if is_upstream else ():
        image = f"localhost/{component}:{pathlib.Path(UPSTREAM).name}"
        manifest = re.sub(rf"(name: {component.upper()}_IMAGE\n *value: ).*", rf"\g<1>{image}", manifest)
    run("""kubectl apply --server-side -f -
        kubectl -n metallb-system wait --for=condition=Available deployment --all --timeout=3m
        kubectl apply -f samples/metallb.yaml
        kubectl -n metallb-system wait --for=condition=Available metallb/metallb --timeout=3m""", input=manifest)
    if creates_pools:
        # Upstream's native backend does not support IPv6.
        lab.configure(["IPv4"] if is_upstream else ["IPv4", "IPv6"])
