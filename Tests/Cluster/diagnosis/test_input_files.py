"""Passes the same content in many forms to everything that reads YAML. kubectl proves that each form is valid."""

import codecs
import json
import re

import pytest
import yaml

from harness import NAMESPACE
from harness.api import metallb_object, new_object
from harness.commands import attempt, run

pytestmark = [pytest.mark.ci, pytest.mark.control_plane()]

NOTE = {"annotations": {"example.org/note": "Büro: 1"}}
METALLB = metallb_object("MetalLB", "metallb", nodeSelector={"edge": "true"}, controllerNodeSelector={"edge": "true"})
METALLB["metadata"] |= NOTE
ADDRESS_POOL = metallb_object("AddressPool", "office", protocol="layer2", addresses=["192.0.2.0/28"], autoAssign=False)
ADDRESS_POOL["metadata"] |= NOTE
LEGACY = {
    "peers": [{"my-asn": 64512, "peer-asn": 64513, "peer-address": "192.0.2.1"}],
    "address-pools": [{"name": "office", "protocol": "bgp", "addresses": ["192.0.2.16/28"], "auto-assign": False}],
}
LEFTOVER = new_object("apps/v1", "Deployment", "old-controller", NAMESPACE, {"app": "metallb"})


def plain(document, **options):
    return yaml.safe_dump(document, allow_unicode=True, **options)


def merged(value):
    """Returns flow-style YAML in which each mapping gets its first member from a merge key, and overrides the others."""
    if isinstance(value, list):
        return f"[{', '.join(map(merged, value))}]"
    if not isinstance(value, dict) or not value:
        return json.dumps(value, ensure_ascii=False)
    first, *others = (f"{key}: {merged(member)}" for key, member in value.items())
    overridden = [f"{key}: wrong" for key in list(value)[1:]]
    return f"{{<<: [{{{first}}}, {{{', '.join(overridden)}}}], {', '.join(others)}}}"


def aliased(document):
    """Returns YAML that defines every string with an anchor in a merged key, which the document then overrides."""
    anchors = {}

    def write(value):
        if isinstance(value, list):
            return f"[{', '.join(map(write, value))}]"
        if isinstance(value, dict):
            return f"{{{', '.join(f'{key}: {write(member)}' for key, member in value.items())}}}"
        return "*" + anchors.setdefault(json.dumps(value, ensure_ascii=False), f"a{len(anchors)}") + " "

    body = "".join(f"{key}: {write(value)}\n" for key, value in document.items())
    definitions = ", ".join(f"&{name} {text}" for text, name in anchors.items())
    return f"<<: {{{next(iter(document))}: [{definitions}]}}\n{body}"


FORMS = {
    "UTF-8 with a byte order mark": lambda document: plain(document).encode("utf-8-sig"),
    "a byte order mark before ---": lambda document: ("---\n" + plain(document)).encode("utf-8-sig"),
    "PowerShell": lambda document: codecs.BOM_UTF16_LE + plain(document, line_break="\r\n").encode("utf-16-le"),
    "UTF-16 big-endian": lambda document: codecs.BOM_UTF16_BE + plain(document).encode("utf-16-be"),
    "CRLF": lambda document: plain(document, line_break="\r\n"),
    "no final line break": lambda document: plain(document).rstrip(),
    "comments and trailing spaces": lambda document: plain(document).replace("\n", "  \n\n# Größe & *more\n"),
    "separators": lambda document: f"# header\n---\n{plain(document)}--- # end\n",
    "end marker": lambda document: plain(document, explicit_end=True),
    "indented": lambda document: re.sub("(?m)^", "    ", plain(document, indent=4)),
    "quotes and tags": lambda document: plain(document, default_style='"'),
    "flow style": lambda document: "# flow\n" + plain(document, default_flow_style=True),
    "JSON": lambda document: json.dumps(document, separators=(",", ":")),
    "JSON with tabs, from PowerShell": lambda document: json.dumps(document, indent="\t").encode("utf-16"),
    "merge keys": lambda document: "# merged\n" + merged(document),
    "aliases": aliased,
}
# Each form has the text of its error. kubectl accepts some of them, by replacing a character or dropping a value.
INVALID_FORMS = {
    "Latin-1": (lambda document: f"# Büro\n{plain(document)}".encode("latin-1"), "line 1: .*UTF-8"),
    "UTF-16 without a byte order mark": (lambda document: plain(document).encode("utf-16-le"), "line 1: .*UTF-8"),
    "duplicate keys": (lambda document: plain(document) * 2, "line 1: .*duplicate key"),
    "a merge key without a mapping": (lambda document: "<<: text\n" + plain(document), "line 1: .*<< must be a mapping"),
    "flow style without separators": (lambda document: plain(document, default_flow_style=True, width=1e6) * 2, "line 2: .*---"),
}


def in_config_map(content):
    """A ConfigMap holds text, so the editor's encoding is gone. A byte order mark can remain."""
    is_utf16 = content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    text = content.decode("utf-16") if is_utf16 else content.decode()
    return json.dumps(new_object("v1", "ConfigMap", "config", NAMESPACE, data={"config": text})).encode()


# The document, the command that reads it from input/file.yaml, and text that the command must print.
READERS = {
    "file": (ADDRESS_POOL, "convert -f input/file.yaml", "autoAssign: false"),
    "kubeconfig": (None, "convert --from-cluster --kubeconfig input/file.yaml", "203.0.113.0/28"),
    "ConfigMap": (LEGACY, "convert -f input/file.yaml", "peerASN: 64513"),
    "standard input": (ADDRESS_POOL, "convert -f - <input/file.yaml", "autoAssign: false"),
    "directory": (ADDRESS_POOL, "convert -f input", "autoAssign: false"),
    "only data": (LEGACY, "convert --only-data -f input/file.yaml", "peerASN: 64513"),
    "MetalLB": (METALLB, "render workloads -f input/file.yaml", 'edge: "true"'),
    "leftovers": (LEFTOVER, "render leftovers input/file.yaml", "old-controller"),
    "plan": (metallb_object("IPAddressPool", "gold", addresses=["198.51.100.0/28"]), "plan -f input", "198.51.100.0"),
}
FREQUENT_READERS = ["file", "kubeconfig", "ConfigMap"]
ALL_READERS = [pytest.param(name, marks=[] if name in FREQUENT_READERS else pytest.mark.release) for name in READERS]


@pytest.fixture(scope="module")
def kubeconfig(shared_control_plane):
    """Creates pools and a Service with an address, and returns the contents of a kubeconfig."""
    api = shared_control_plane.api
    shared_control_plane.install_crds()
    api.apply(metallb_object("IPAddressPool", "gold", addresses=["192.0.2.0/28"]))
    api.apply(metallb_object("AddressPool", "stored", protocol="layer2", addresses=["203.0.113.0/28"], autoAssign=False))
    api.apply(new_object("v1", "Service", "web", "default", spec={"type": "LoadBalancer", "ports": [{"port": 80}]}))
    api.patch("Service", "web", "default", status={"loadBalancer": {"ingress": [{"ip": "192.0.2.3"}]}})
    with open(shared_control_plane.kubeconfig) as file:
        return json.load(file)


@pytest.fixture
def shell(tmp_path, kubeconfig, control_plane):
    """A function that writes files, and runs a command in their directory."""

    def execute(command, files=None):
        for name, content in (files or {}).items():
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_bytes(content.encode() if isinstance(content, str) else content)
        return attempt(command, cwd=tmp_path, env={"METALLB_NAMESPACE": NAMESPACE})

    return execute


def read(shell, reader, content):
    content = content.encode() if isinstance(content, str) else content
    result = shell(
        f"metallb {READERS[reader][1]}", {"input/file.yaml": in_config_map(content) if reader == "ConfigMap" else content}
    )
    return result.returncode, result.stdout, result.stderr


def kubectl_reading(shell, command, content):
    result = shell(f"kubectl {command} file.yaml -o json", {"file.yaml": content})
    assert result.returncode == 0, result.stderr
    return json.loads(result.stdout)


def test_kubectl_reads_every_form_like_the_plain_one(shell, kubeconfig):
    for command, document in (
        ("patch --local --type=merge -p {} -f", ADDRESS_POOL),
        ("config view --raw --kubeconfig", kubeconfig),
    ):
        expected = kubectl_reading(shell, command, plain(document))
        assert [name for name, form in FORMS.items() if kubectl_reading(shell, command, form(document)) != expected] == []


@pytest.mark.parametrize("reader", ALL_READERS)
def test_every_form_gives_the_same_result_as_the_plain_one(shell, kubeconfig, reader):
    document, _, text = READERS[reader]
    document = document or kubeconfig
    expected = read(shell, reader, plain(document))
    assert text in expected[1], expected
    results = {name: read(shell, reader, form(document)) for name, form in FORMS.items()}
    assert {name: result for name, result in results.items() if result != expected} == {}


@pytest.mark.parametrize("reader", [reader for reader in ALL_READERS if reader.values != ("ConfigMap",)])
def test_an_invalid_form_is_rejected_with_its_line_and_cause(shell, kubeconfig, reader):
    for name, (form, message) in INVALID_FORMS.items():
        status, output, error = read(shell, reader, form(READERS[reader][0] or kubeconfig))
        assert status != 0 and output == "" and re.search(message, error), (name, error)


def changed(document, path, value):
    key, _, rest = path.partition(".")
    return document | {key: changed(document.get(key, {}), rest, value) if rest else value}


METALLB_MISTAKES = [
    ("spec.speakerNodeSelector", {"edge": "true"}),
    ("spec.speakerConfig.resources.limit", {"cpu": 1}),
    ("spec.speakerTolerations", [{"keys": "a"}]),
    ("spec.nodeSelector.edge", True),
    ("nodeSelector", {"edge": "true"}),
    ("metadata.lables", {"a": "b"}),
    ("metadata.name", "other"),
    ("apiVersion", "example.org/v1"),
]


@pytest.mark.parametrize("command", ["install", "render install", "render workloads", "plan --migrate"])
def test_a_mistake_in_the_metallb_resource_is_an_error_that_names_the_field(shell, command):
    options = "--dry-run" if command == "install" else ""
    for path, value in METALLB_MISTAKES if command == "install" else METALLB_MISTAKES[:1]:
        result = shell(f"metallb {command} {options} -f file.yaml", {"file.yaml": plain(changed(METALLB, path, value))})
        assert result.returncode != 0 and result.stdout == "" and path in result.stderr, (path, result)


def test_render_does_not_move_the_resource_to_another_namespace_unless_asked(shell):
    files = {"file.yaml": plain(changed(METALLB, "metadata.namespace", "lb"))}
    assert "--metallb-namespace lb" in shell("metallb render workloads -f file.yaml", files).stderr
    assert "namespace: lb" in shell("metallb render workloads -f file.yaml --metallb-namespace lb").stdout


def test_convert_rejects_what_it_would_drop(shell):
    config_map = new_object("v1", "ConfigMap", "config", data={"config": plain(LEGACY).replace("auto-assign", "auto-asign")})
    mistakes = {
        "spec.tolerations": plain(changed(ADDRESS_POOL, "spec.tolerations", [{"key": "a"}])),
        "metadata.namspace": plain(changed(config_map, "metadata.namspace", "lb")),
        "auto-asign": plain(config_map),
        "no kind": plain(ADDRESS_POOL) + "---\n" + plain(ADDRESS_POOL).replace("kind:", "knd:"),
    }
    for text, content in mistakes.items():
        result = shell("metallb convert -f file.yaml", {"file.yaml": content})
        assert result.returncode == 1 and result.stdout == "" and text in result.stderr, result


def test_text_that_kubectl_could_misread_is_quoted_in_the_output(shell):
    labels = {f"key{index}": text for index, text in enumerate(["y", "N", "on", "010", "1e3", "0X1F"])}
    peer = LEGACY["peers"][0] | {"node-selectors": [{"match-labels": labels}]}
    output = shell("metallb convert --only-data -f file.json", {"file.json": json.dumps({"peers": [peer]})}).stdout
    assert kubectl_reading(shell, "patch --local --type=merge -p {} -f", output)["spec"]["nodeSelectors"] == [
        {"matchLabels": labels}
    ]


def test_directories_and_repeated_options_select_the_same_files_as_in_kubectl(shell, tmp_path):
    names = ["b.yaml", "a.yml", "c.json", ".d.yaml", "e.txt", "f.YAML", "g.yaml.bak", "h/i.yaml", "j.yaml/k.yaml", "../l", "../m"]
    pools = {
        f"pools/{name}": json.dumps(
            metallb_object("AddressPool", f"pool{index}", protocol="bgp", addresses=[f"192.0.2.{index}/32"])
        )
        for index, name in enumerate(names)
    }
    expected = shell("ln -s ../m pools/n.yaml; kubectl patch --local --type=merge -p {} -f pools -f l -o name", pools).stdout
    converted = yaml.safe_load_all(shell("metallb convert -f pools -f l").stdout)
    actual = [item["metadata"]["name"] for item in converted if item and item["kind"] == "IPAddressPool"]
    assert sorted(actual) == sorted(re.findall(r"pool\d+", expected)) and len(actual) == 6

    rendered = shell("metallb render workloads -f settings -f l", {"settings/metallb.yaml": plain(METALLB)})
    assert 'edge: "true"' in rendered.stdout and "skipping AddressPool pool9" in rendered.stderr
    assert "pools/z.yaml: line 1" in shell("metallb convert -f pools", {"pools/z.yaml": "a: b: c"}).stderr
    run(["mkdir", tmp_path / "empty"])
    assert "empty: the directory has no" in shell("metallb convert -f empty").stderr
