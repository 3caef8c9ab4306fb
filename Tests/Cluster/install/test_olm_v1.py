"""The files in samples/olm-v1 select our bundle, and their account can manage everything that OLM v1 makes of it.

OLM does not run. `render` and the requests follow the registry+v1 renderer and the Helm applier of operator-controller 1.10.
"""

import pytest
import yaml
from kubernetes.dynamic.exceptions import ConflictError

from harness import NAMESPACE, ROOT
from harness.api import API, API_ERRORS, new_object, owned_by
from harness.data_planes import check_automatic_form
from harness.releases import VERSION
from harness.waiting import wait_until

pytestmark = pytest.mark.ci
RBAC = "rbac.authorization.k8s.io"
MERGE_PATCH = "application/merge-patch+json"
CERTIFICATE_KINDS = [("cert-manager.io/v1", "Issuer"), ("cert-manager.io/v1", "Certificate")]


def read(*paths):
    return [item for path in paths for item in yaml.load_all((ROOT / path).read_text(), yaml.CSafeLoader)]


CATALOG, EXTENSION = read("samples/olm-v1/extension.yaml")


def render(bundle):
    """Returns the objects of a bundle. All kinds and RBAC rules are present, but the webhooks are not wired up."""
    items = read(*sorted((ROOT / bundle / "manifests").iterdir()))
    [csv] = [item for item in items if item["kind"] == "ClusterServiceVersion"]
    items.remove(csv)
    for definition in (item for item in items if item["kind"] == "CustomResourceDefinition"):
        for version in definition["spec"]["versions"]:
            # The schemas need no permission, and are slow to write.
            version["schema"] = {"openAPIV3Schema": {"type": "object"}}
    install = csv["spec"]["install"]["spec"]
    for entry in install["clusterPermissions"] + install.get("permissions", []):
        account = entry["serviceAccountName"]
        # OLM also appends a hash of the rules.
        name = f"{csv['metadata']['name']}-{account}"
        role = {"apiGroup": RBAC, "kind": "ClusterRole", "name": name}
        subject = {"kind": "ServiceAccount", "name": account, "namespace": NAMESPACE}
        items += [
            new_object("v1", "ServiceAccount", account),
            new_object(f"{RBAC}/v1", "ClusterRole", name, rules=entry["rules"]),
            new_object(f"{RBAC}/v1", "ClusterRoleBinding", name, roleRef=role, subjects=[subject]),
        ]
    items += [new_object("apps/v1", "Deployment", entry["name"], spec=entry["spec"]) for entry in install["deployments"]]
    webhooks = csv["spec"]["webhookdefinitions"]
    for name in sorted({f"{webhook['deploymentName']}-service" for webhook in webhooks}):
        items.append(new_object("v1", "Service", name, spec={"ports": [{"port": 443}]}))
        items += [new_object(*kind, f"{name}-cert") for kind in CERTIFICATE_KINDS]
    for webhook in webhooks:
        if webhook["type"] != "ConversionWebhook":
            kind = webhook["type"].replace("AdmissionWebhook", "WebhookConfiguration")
            items.append(new_object("admissionregistration.k8s.io/v1", kind, webhook["generateName"]))
    return items


def manage(installer, items):
    """Creates the objects, makes each request that OLM needs to upgrade and repair them, and deletes them."""
    paths = [installer.path(item["kind"], item["metadata"]["name"], NAMESPACE, item["apiVersion"]) for item in items]
    for item, path in zip(items, paths):
        installer.request("POST", path.rpartition("/")[0], item)
    for path in paths:
        installer.request("PATCH", path, {"metadata": {"labels": {"changed": "true"}}}, content_type=MERGE_PATCH)
        # The update conflicts if the API server is still writing the status of a CRD.
        wait_until(lambda: installer.request("PUT", path, installer.request("GET", path)), path, tolerating=ConflictError)
    for collection in {installer.path(item["kind"], None, "", item["apiVersion"]) for item in items}:
        installer.request("GET", collection, limit=1)
        installer.client.request("GET", collection, watch=True, serialize=False).close()
    for path in reversed(paths):
        installer.request("DELETE", path)


def test_the_extension_selects_the_bundle_of_this_release():
    package, channel, _ = read("bundle/catalog/index.yaml")
    assert EXTENSION["spec"]["source"]["catalog"] == {
        "packageName": package["name"],
        "channels": [channel["name"]],
        "selector": {"matchLabels": {"olm.operatorframework.io/metadata.name": CATALOG["metadata"]["name"]}},
    }
    assert CATALOG["spec"]["source"]["image"]["ref"].endswith(f":v{VERSION}")


def test_the_installer_account_can_manage_both_bundles(control_plane):
    api = control_plane.api
    control_plane.define(EXTENSION["apiVersion"], "ClusterExtension", "Cluster")
    for kind in CERTIFICATE_KINDS:
        control_plane.define(*kind)
    api.apply(*read("samples/olm/01-namespace.yaml", "samples/olm-v1/installer.yaml"), EXTENSION)
    assert EXTENSION["spec"]["namespace"] == NAMESPACE
    installer = API(control_plane.write_kubeconfig("installer", account=EXTENSION["spec"]["serviceAccount"]["name"]))
    owner = owned_by(api.get("ClusterExtension", EXTENSION["metadata"]["name"]))
    owner["ownerReferences"][0]["blockOwnerDeletion"] = True

    # RBAC and the admission of owner references use caches, and the latter is refreshed every 30 seconds.
    probe = new_object("v1", "ServiceAccount", "probe", NAMESPACE)
    probe["metadata"] |= owner
    wait_until(lambda: installer.apply(probe, dry_run="All") or True, "the account can set an owner", 45, tolerating=API_ERRORS)

    items = {(item["kind"], item["metadata"]["name"]): item for item in render("bundle") + render("bundle/openshift")}
    # Like Helm, create roles before their bindings.
    ordered = sorted(items.values(), key=lambda item: item["kind"].endswith("Binding"))
    manage(installer, [item | {"metadata": item["metadata"] | owner} for item in ordered])


@pytest.mark.release
@pytest.mark.parametrize("bundle", ["bundle", "bundle/openshift"])
def test_the_operator_of_a_bundle_can_switch_the_automatic_marking_of_pods(control_plane, bundle):
    control_plane.install_crds()
    control_plane.api.apply(*read("samples/olm/01-namespace.yaml"))
    for item in render(bundle):
        if "Role" in item["kind"] or item["kind"] == "ServiceAccount":
            control_plane.api.apply(item | {"metadata": item["metadata"] | {"namespace": NAMESPACE}})
    check_automatic_form(control_plane)
